--!df flags=allow-undeclared-keys
-- EMQ.LIMITS. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s.call local d repeat if#a~=4 then d="ERR EMQ.LIMITS takes 4 keys"break end if#b~=6 then d="ERR wrong number of arguments for 'EMQ.LIMITS' command"break end if not s[2](b[1],0,2147483648)then d="ERR EMQ.LIMITS bad argument concurrency"break end if not s[2](b[2],0,1048576)then d="ERR EMQ.LIMITS bad argument max"break end if not s[2](b[3],1,2147483648)then d="ERR EMQ.LIMITS bad argument duration"break end if b[4]~="window"and b[4]~="sliding"and b[4]~="bucket"then d="ERR EMQ.LIMITS bad argument way"break end if not s[2](b[5],0,1048576)then d="ERR EMQ.LIMITS bad argument burst"break end if b[6]~="both"and b[6]~="concurrency"and b[6]~="rate"then d="ERR EMQ.LIMITS bad argument part"break end local e=a[4]if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=e.."meta"or a[2]~=e.."limiter"or a[3]~=e.."wake"then d="ERR EMQ.LIMITS keys do not match the wire-4 layout"break end d=""until true if d~=""then return redis.error_reply(d)end local e=c local f=a[4]local g=c("HEXISTS",f.."meta","paused")==0 e("ZCARD",f.."rest")e("HLEN",f.."rate")e("ZCARD",f.."active")if b[6]~="rate"then e("HDEL",a[1],"concurrency")if b[1]~="0"then e("HSET",a[1],"concurrency",b[1])end end if b[6]~="concurrency"then repeat local h=c local i=a[4]local j=h("HMGET",a[1],"duration","burst")local k=(
function(a,b)if a[b+3]=="window"then return""end if a[b+3]=="sliding"then return"0"end return a[b+4]=="0"and a[b+1]or a[b+4]end)(b,1)local l do local m=b[2]=="0"if not m then local n=b[3]m=j[1]~=n or(j[2]==false and""or j[2])~=k end l=m end h("ZREM",i.."rest","")h("DEL",a[2])if l then do c("HDEL",i.."rate","a","l","p")end end h("HDEL",a[1],"max","duration","burst")if b[2]=="0"then break end h("HSET",a[1],"max",b[2],"duration",b[3])if k~=""then h("HSET",a[1],"burst",k)end until true end;(
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if s.call("EXISTS",a.."meta",a.."rest")>0 and (
function(a)do local b repeat do local c=a.."rest"b=redis.call("TYPE",c).ok=="zset"and (
function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end)(a,"")>(s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)())break end until true if b then return true end end local b=s.call("HGET",a.."meta","concurrency")if b~=false and (
function(a,b)local c=(
function(a,b,c)return a~=false and s[2](a,0,b)and tonumber(a)or c end)(b,9007199254740991,0)do local d=c>0 if d then local e=a.."active"d=redis.call("TYPE",e).ok=="zset"end return d and s.call("ZCARD",a.."active")>=c end end)(a,b)then return true end return false end)(a)then return end;(
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end)(d)end)(f,g)return 1 end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
