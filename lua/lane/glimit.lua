--!df flags=allow-undeclared-keys
-- EMQ.GLIMIT. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s.call local d repeat if#a~=6 then d="ERR EMQ.GLIMIT takes 6 keys"break end if#b<2 or#b>3 then d="ERR wrong number of arguments for 'EMQ.GLIMIT' command"break end do local e=b[1]if not(#e>=1 and#e<=256 and not string.find(e,"[{}%z]"))then d="ERR EMQ.GLIMIT bad argument group"break end end if not s[2](b[2],0,2147483648)then d="ERR EMQ.GLIMIT bad argument limit"break end if#b>2 and b[3]~="exempt"then d="ERR EMQ.GLIMIT bad argument exempt"break end local e=a[6]if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=e.."glimit"or a[2]~=e.."gactive"or a[3]~=e.."ring"or a[4]~=e.."paused"or a[5]~=e.."wake"then d="ERR EMQ.GLIMIT keys do not match the wire-4 layout"break end d=""until true if d~=""then return redis.error_reply(d)end local e=c local f=a[6]local g=b[1]if c("SISMEMBER",f.."gordered",g)==1 and b[2]~="1"then return redis.error_reply("EMQSTATE lane is ordered")end local h=e("HEXISTS",a[1],g)==1 if b[2]~="0"and not h and (
function(a)local b=s.call("HLEN",a.."glimit")return b==0 and 0 or b-s.call("HLEN",a.."ginherited")end)(f)>=100000 then return redis.error_reply("EMQFULL settings of lanes")end local i=#b>2 and b[2]=="0"if (
function(a,b,c)local d=s.call d("HLEN",a.."ginherited")local e=d("ZCARD",a.."gexempt")>=100000 return c and e and d("ZSCORE",a.."gexempt",b)==false end)(f,g,i)then return redis.error_reply("EMQFULL settings of lanes")end local j=c("HEXISTS",f.."meta","paused")==0 local k=(
function(a,b)do local c=s.call("ZSCORE",a.."gimplicit",b)do return c~=false and s[2](c,0,9007199254740991)and math.floor(tonumber(c)/2)*2~=tonumber(c)end end end)(f,g);(
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=a.."g:"..h..":pending"if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end)(f,{g},1);(
function(a,b)if s.call("HEXISTS",a.."ginherited",b)==0 then return end local c=s.call("ZCARD",a.."g:"..b..":pending")>0 if c and s[6](a,b)then s[7](a,b,0,true)end;(
function(a,b)local c=s.call local d=c("HGET",a.."ginherited",b)if d==false then return end local e=d==c("HGET",a.."glimit",b)c("HDEL",a.."ginherited",b)if e then c("HDEL",a.."glimit",b)end end)(a,b)if c and (
function(a,b)return s[6](a,b)and not(s.call("ZSCORE",a.."rest",b)~=false)end)(a,b)then s[3](a,b)end end)(f,g);(
function(a,b,c)local d=s.call local e=d("HGET",a.."glimit",b)local f do local g=d("HGET",a.."gactive",b)f=g==false and 0 or tonumber(g)end local g=d("SISMEMBER",a.."paused",b)==0 and not(s.call("ZSCORE",a.."rest",b)~=false)local h=g and d("ZCARD",a.."g:"..b..":pending")>0 d("LLEN",a.."ring")local i=h and(e==false or f<tonumber(e))local j=h and(c==0 or f<c)d("HDEL",a.."glimit",b)if c>0 then d("HSET",a.."glimit",b,c)end if i and not j then s[7](a,b,1,true)end if j and not i then s[3](a,b)end end)(f,g,b[2]+0);s[5](f,g,1,i)if b[2]=="0"then s[5](f,g,16,false)end if k then do (
function(a,b,c,d)s.call("ZREM",a.."gimplicit",b)s.call("ZADD",a.."gimplicit",math.floor(((s.instant or s[4]())+c)/2)*2+(d and 1 or 0),b)end)(f,g,2000,false)end end;(
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and (
function(a)local b=s.call do local c=a.."rest"if redis.call("TYPE",c).ok=="zset"and (
function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end)(a,"")>(s.instant or s[4]())then return true end end local c=s[8](b("HGET",a.."meta","concurrency"),9007199254740991,0)do local d=c>0 if d then local e=a.."active"d=redis.call("TYPE",e).ok=="zset"end return d and b("ZCARD",a.."active")>=c end end)(a)then return end;(
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end)(d)end)(f,j)return 1 end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a,b)local c=s.call("RPUSH",a.."ring",b)if c>1000 then (
function(a,b)local c=a.."gindex:places"local d=s.call("ZRANGE",c,-1,-1,"WITHSCORES")do local e=#d==0 and 0 if not e then local f=d[2]e=math.floor(tonumber(f)*1+0.5)+1 end s.call("ZADD",c,e,b)end end)(a,b)end return c end,
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end}
setmetatable(s,{__index=function(_,k)local f if k<=6 then if k<=5 then
f=function(a,b,c,d)local e=(
function(a,b)return s[8](s.call("ZSCORE",a.."gexempt",b),31,0)end)(a,b)if math.floor(e/c)~=2*math.floor(e/(2*c))==d then return end s.call("ZREM",a.."gexempt",b)if d or e>c then s.call("ZADD",a.."gexempt",d and e+c or e-c,b)end end else
f=function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end end else if k<=7 then
f=function(a,b,c,d)local e=s.call local f=a.."ring"local g=e("LLEN",f)local h=g>1000 and(redis.acl_check_cmd~=nil and redis.acl_check_cmd("LSET",f,"0",""))and (
function(a,b)local c=s.call local d=a.."gindex:places"local e=b-c("ZCARD",d)if e<0 or e>1000 then return false end return c("LRANGE",a.."ring",e,e)[1]==c("ZRANGE",d,0,0)[1]end)(a,g)local i=h and (
function(a,b,c)local d=s.call local e=a.."ring"local f=d("ZSCORE",a.."gindex:places",b)if f~=false then local g=c-d("ZCOUNT",a.."gindex:places",f,"+inf")local h=g<0 and{nil,nil,nil,nil}or d("LRANGE",e,g,g)if#h>0 and h[1]==b then return g end end local g=d("LPOS",e,b,"COUNT",1,"MAXLEN",1000)if#g>0 then return g[1]end return f==false and-1 or-2 end)(a,b,g)or-2 if i==-1 and(not d or(e("ZSCORE",a.."rest",b)~=false or e("ZSCORE",a.."gheld",b)~=false))then return end if i>=1000 then repeat local j=e local k=a.."ring"local l=a.."gindex:places"local m=j("LRANGE",k,-1,-1)[1]local n=j("ZSCORE",l,b)j("LTRIM",k,0,-2)j("ZREM",l,b)if m==b or n==false then break end j("LSET",k,i,m)j("ZADD",l,n,m)until true else e("LREM",f,i>=0 and 1 or c,b)end if g<=1000 then return end e("ZREM",a.."gindex:places",b);(
function(a)local b=s.call local c=a.."gindex:places"local d=b("ZCARD",c)-math.max(0,b("LLEN",a.."ring")-1000)if d>0 then (
function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end)(c,b("ZRANGE",c,0,(d<2000 and d or 2000)-1))end end)(a)end else
f=function(a,b,c)return a~=false and s[2](a,0,b)and tonumber(a)or c end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
