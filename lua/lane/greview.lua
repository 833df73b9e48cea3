--!df flags=allow-undeclared-keys
-- EMQ.GREVIEW. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s.call local d repeat if#a~=2 then d="ERR EMQ.GREVIEW takes 2 keys"break end if#b~=2 then d="ERR wrong number of arguments for 'EMQ.GREVIEW' command"break end if b[1]~="limits"and b[1]~="rates"then d="ERR EMQ.GREVIEW bad argument part"break end if not s[2](b[2],0,9007199254740991)then d="ERR EMQ.GREVIEW bad argument cursor"break end local e=a[2]if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=e.."ring"then d="ERR EMQ.GREVIEW keys do not match the wire-4 layout"break end d=""until true if d~=""then return redis.error_reply(d)end local e=a[2]local f=c("HEXISTS",e.."meta","paused")==0 local g do local h=b[1]=="limits"if h then local i=b[2]local j do local k=(
function(a,b,c)if b=="rest"then do local d=tonumber(c)do local e=s.call("ZRANGE",a.."rest",d,d+100-1)local f={nil,nil,nil,nil}for g,h in ipairs(e)do if h~=""then f[#f+1]=h end end do local g=#e<100 and 0 or d+100 return{[1]=string.format("%.0f",g),[3]=f,[4]=f}end return end end end local d=s.call local e=a..b local f=b=="paused"local g=f and d("SSCAN",e,c,"COUNT",100)or d("HSCAN",e,c,"COUNT",100)local h=g[2]local i=#h local j=f and 1 or 2 local k={nil,nil,nil,nil}local l={nil,nil,nil,nil}for m=0,i-1,j do local n do local o=b=="rate"if o then local p=h[m+1]o=string.sub(p,1,1)=="m"and string.sub(p,2)or""end n=o or h[m+1]end if n~=""then k[#k+1]=n l[#l+1]=h[m+1]end end return{g[1],nil,k,l}end)(e,"ginherited",i);s[3](e,k[3],1)c("ZCARD",e.."gheld")for l,m in ipairs(k[3])do (
function(a,b)if s.call("HEXISTS",a.."ginherited",b)==0 then return end local c=s.call("ZCARD",a.."g:"..b..":pending")>0 if c and s[4](a,b)then (
function(a,b,c,d)local e=s.call local f=a.."ring"local g=e("LLEN",f)local h=g>1000 and(redis.acl_check_cmd~=nil and redis.acl_check_cmd("LSET",f,"0",""))and (
function(a,b)local c=s.call local d=a.."gindex:places"local e=b-c("ZCARD",d)if e<0 or e>1000 then return false end return c("LRANGE",a.."ring",e,e)[1]==c("ZRANGE",d,0,0)[1]end)(a,g)local i=h and (
function(a,b,c)local d=s.call local e=a.."ring"local f=d("ZSCORE",a.."gindex:places",b)if f~=false then local g=c-d("ZCOUNT",a.."gindex:places",f,"+inf")local h=g<0 and{nil,nil,nil,nil}or d("LRANGE",e,g,g)if#h>0 and h[1]==b then return g end end local g=d("LPOS",e,b,"COUNT",1,"MAXLEN",1000)if#g>0 then return g[1]end return f==false and-1 or-2 end)(a,b,g)or-2 if i==-1 and(not d or(e("ZSCORE",a.."rest",b)~=false or e("ZSCORE",a.."gheld",b)~=false))then return end if i>=1000 then repeat local j=e local k=a.."ring"local l=a.."gindex:places"local m=j("LRANGE",k,-1,-1)[1]local n=j("ZSCORE",l,b)j("LTRIM",k,0,-2)j("ZREM",l,b)if m==b or n==false then break end j("LSET",k,i,m)j("ZADD",l,n,m)until true else e("LREM",f,i>=0 and 1 or c,b)end if g<=1000 then return end e("ZREM",a.."gindex:places",b);(
function(a)local b=s.call local c=a.."gindex:places"local d=b("ZCARD",c)-math.max(0,b("LLEN",a.."ring")-1000)if d>0 then s[8](c,b("ZRANGE",c,0,(d<2000 and d or 2000)-1))end end)(a)end)(a,b,0,true)end;(
function(a,b)local c=s.call local d=c("HGET",a.."ginherited",b)if d==false then return end local e=d==c("HGET",a.."glimit",b)c("HDEL",a.."ginherited",b)if e then c("HDEL",a.."glimit",b)end end)(a,b)if c and s[5](a,b)then s[6](a,b)end end)(e,m)if c("ZSCORE",e.."gheld",m)~=false then (
function(a,b)local c=s.call local d=a.."g:"..b..":hold"local e=((
function(a,b)if b==false then return false end if s.call("SISMEMBER",a.."gordered",b)==1 then return true end return s.call("HEXISTS",a.."meta","lane_ordered")==1 and (
function(a,b)local c=(
function(a,b,c)local d=s.call if (
function(a)return string.sub(a,1,1)=="@"or string.sub(a,1,7)=="repeat:"end)(b)then return 15 end local e=c and (
function(a,b)return s[9](s.call("ZSCORE",a.."gexempt",b),31,0)end)(a,b)or 0 if e<16 then return e end do local f repeat local g local h=s[9](d("HGET",a.."glimit",b),9007199254740991,0)if h==0 then f=true break end for i,j in ipairs(d("ZRANGE",a.."g:"..b..":pending",0,(h<100 and h or 100)-1))do if (
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end local b="AzL8n0Y58m7"for c=1,11 do local d,e=string.byte(a,c+3),string.byte(b,c)if d~=e then return d<e end end return true end)(j)and not (
function(a)return a~=false and(string.find(a,"\"exclusive\":1",nil,true)or 0)-1>=0 end)(d("HGET",a.."job:"..j,"opts"))then f=true g=true break end end if g then break end f=false until true return f and e-16 or 15 end end)(a,b,true)if math.floor(c/4)~=2*math.floor(c/(2*4))or math.floor(c/1)~=2*math.floor(c/(2*1))then return false end local d=s.call("HGET",a.."glimit",b)return d==false or d=="1"or s.call("HGET",a.."ginherited",b)==d end)(a,b)end)(a,b)or c("HGET",a.."glimit",b)=="1")and 0 or 1000 while e<1000 do local f=c("ZRANGEBYSCORE",d,0,0,"LIMIT",0,1)e=#f==0 and 1000 or e+1 if#f>0 then if (
function(a,b)local c=a.."job:"..b local d=s.call("HGET",c,"state")return d=="awaiting_children"or d=="scheduled"and (
function(a,b)do local c=s.call("HGET",a,"steps")do return c~=false and c==b end end end)(c,s.call("HGET",c,"attempts"))end)(a,f[1])then return true end c("ZREM",d,f[1])end end;(
function(a,b)local c=a.."g:"..b..":hold"s.call("ZREM",a.."gheld",b);s[8](c,s.call("ZRANGE",c,0,-1))end)(a,b)return false end)(e,m)end end j=k[1]=="0"and-1 or tonumber(k[1])end h=j end local i=h if not i then local j=b[2]+0 local k do local l=c("ZRANGE",e.."rest",j,j+100-1);s[3](e,l,1)local m=j for n,o in ipairs(l)do if o==""or c("HEXISTS",e.."rate","d"..o)==1 or (
function(a,b)local c=s.call("ZSCORE",a.."gbackoff",b)return c~=false and tonumber(c)>(s.instant or s[7]())end)(e,o)then m=m+1 else (
function(a,b)local c=s.call if c("ZREM",a.."rest",b)==0 then return end c("ZREM",a.."gbackoff",b)if c("ZCARD",a.."g:"..b..":pending")>0 and s[5](a,b)then (
function(a,b)local c=s.call("LPOS",a.."ring",b,"COUNT",1,"MAXLEN","1000")if#c==0 then s[6](a,b)end end)(a,b)end end)(e,o)end end k=#l<100 and-1 or m end i=k end g=i end;(
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and (
function(a)local b=s.call do local c=a.."rest"if redis.call("TYPE",c).ok=="zset"and (
function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end)(a,"")>(s.instant or s[7]())then return true end end local c=s[9](b("HGET",a.."meta","concurrency"),9007199254740991,0)do local d=c>0 if d then local e=a.."active"d=redis.call("TYPE",e).ok=="zset"end return d and b("ZCARD",a.."active")>=c end end)(a)then return end;(
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end)(d)end)(e,f)return g end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=a.."g:"..h..":pending"if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end}
setmetatable(s,{__index=function(_,k)local f if k<=6 then if k<=4 then
f=function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end else if k<=5 then
f=function(a,b)return s[4](a,b)and not(s.call("ZSCORE",a.."rest",b)~=false)end else
f=function(a,b)local c=s.call("RPUSH",a.."ring",b)if c>1000 then (
function(a,b)local c=a.."gindex:places"local d=s.call("ZRANGE",c,-1,-1,"WITHSCORES")do local e=#d==0 and 0 if not e then local f=d[2]e=math.floor(tonumber(f)*1+0.5)+1 end s.call("ZADD",c,e,b)end end)(a,b)end return c end end end else if k<=7 then
f=function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end else if k<=8 then
f=function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end else
f=function(a,b,c)return a~=false and s[2](a,0,b)and tonumber(a)or c end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
