--!df flags=allow-undeclared-keys
-- EMQ.GRATE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s.call local d repeat if#a~=5 then d="ERR EMQ.GRATE takes 5 keys"break end if#b<5 or#b>6 then d="ERR wrong number of arguments for 'EMQ.GRATE' command"break end do local e=b[1]if not(#e>=1 and#e<=256 and not string.find(e,"[{}%z]"))then d="ERR EMQ.GRATE bad argument group"break end end if not s[2](b[2],0,1048576)then d="ERR EMQ.GRATE bad argument max"break end if not s[2](b[3],1,2147483648)then d="ERR EMQ.GRATE bad argument duration"break end if b[4]~="window"and b[4]~="sliding"and b[4]~="bucket"then d="ERR EMQ.GRATE bad argument way"break end if not s[2](b[5],0,1048576)then d="ERR EMQ.GRATE bad argument burst"break end if#b>5 and b[6]~="exempt"then d="ERR EMQ.GRATE bad argument exempt"break end local e=a[5]if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=e.."rate"or a[2]~=e.."rest"or a[3]~=e.."ring"or a[4]~=e.."wake"then d="ERR EMQ.GRATE keys do not match the wire-4 layout"break end d=""until true if d~=""then return redis.error_reply(d)end local e=c local f=a[1]local g=a[5]local h=b[1]local i=e("HMGET",f,"d"..h,"b"..h)local j=(
function(a,b)if a[b+3]=="window"then return""end if a[b+3]=="sliding"then return"0"end return a[b+4]=="0"and a[b+1]or a[b+4]end)(b,1)local k=b[2]~="0"if k and i[1]==false and e("HLEN",f)>=3*100000 then return redis.error_reply("EMQFULL settings of lanes")end local l=#b>5 and not k if (
function(a,b,c)local d=s.call d("HLEN",a.."ginherited")local e=d("ZCARD",a.."gexempt")>=100000 return c and e and d("ZSCORE",a.."gexempt",b)==false end)(g,h,l)then return redis.error_reply("EMQFULL settings of lanes")end e("ZCARD",g.."gbackoff")local m=c("HEXISTS",g.."meta","paused")==0;(
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=a.."g:"..h..":pending"if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end)(g,{h},1);(
function(a,b)local c=s.call if c("ZREM",a.."rest",b)==0 then return end c("ZREM",a.."gbackoff",b)if c("ZCARD",a.."g:"..b..":pending")>0 and (
function(a,b)return (
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end)(a,b)and not(s.call("ZSCORE",a.."rest",b)~=false)end)(a,b)then (
function(a,b)local c=s.call("LPOS",a.."ring",b,"COUNT",1,"MAXLEN","1000")if#c==0 then (
function(a,b)local c=s.call("RPUSH",a.."ring",b)if c>1000 then (
function(a,b)local c=a.."gindex:places"local d=s.call("ZRANGE",c,-1,-1,"WITHSCORES")do local e=#d==0 and 0 if not e then local f=d[2]e=math.floor(tonumber(f)*1+0.5)+1 end s.call("ZADD",c,e,b)end end)(a,b)end return c end)(a,b)end end)(a,b)end end)(g,h)do local n=not k if not n then local o=b[3]n=i[1]~=o or(i[2]==false and""or i[2])~=j end if n then do c("HDEL",g.."rate","a"..h,"l"..h,"p"..h)end end end repeat local n=c local o=b[1]n("HDEL",f,"m"..o,"d"..o,"b"..o)if b[2]=="0"then if n("HEXISTS",f,"s"..o)==1 then n("HSET",f,"m"..o,"0")end break end n("HSET",f,"m"..o,b[2],"d"..o,b[3])if j~=""then n("HSET",f,"b"..o,j)end until true if string.sub(h,1,1)=="@"and k~=(i[1]~=false)then if e("HINCRBY",f,"n",k and 1 or-1)<=0 then e("HDEL",f,"n")end end;(
function(a,b,c,d)local e=(
function(a,b)return s[3](s.call("ZSCORE",a.."gexempt",b),31,0)end)(a,b)if math.floor(e/c)~=2*math.floor(e/(2*c))==d then return end s.call("ZREM",a.."gexempt",b)if d or e>c then s.call("ZADD",a.."gexempt",d and e+c or e-c,b)end end)(g,h,2,l);(
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and (
function(a)local b=s.call do local c=a.."rest"if redis.call("TYPE",c).ok=="zset"and (
function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end)(a,"")>(s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)())then return true end end local c=s[3](b("HGET",a.."meta","concurrency"),9007199254740991,0)do local d=c>0 if d then local e=a.."active"d=redis.call("TYPE",e).ok=="zset"end return d and b("ZCARD",a.."active")>=c end end)(a)then return end;(
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end)(d)end)(g,m)return 1 end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end}
setmetatable(s,{__index=function(_,k)local f
f=function(a,b,c)return a~=false and s[2](a,0,b)and tonumber(a)or c end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
