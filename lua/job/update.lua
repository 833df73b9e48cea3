--!df flags=allow-undeclared-keys
-- EMQ.UPDATE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s.call local d repeat if#a~=1 then d="ERR EMQ.UPDATE takes 1 keys"break end if#b<1 or#b>2 then d="ERR wrong number of arguments for 'EMQ.UPDATE' command"break end if#b>1 and not (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end)(b[2],0,9007199254740991)then d="ERR EMQ.UPDATE bad argument token"break end local e=string.sub(a[1],1,-19)if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or not (
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end local b="AzL8n0Y58m7"for c=1,11 do local d,e=string.byte(a,c+3),string.byte(b,c)if d~=e then return d<e end end return true end)(string.sub(a[1],-14))or a[1]~=e.."job:"..string.sub(a[1],-14)then d="ERR EMQ.UPDATE keys do not match the wire-4 layout"break end d=""until true if d~=""then return redis.error_reply(d)end local e=c("HGET",a[1],"attempts")if e==false then return-1 end do local f=#b>1 if f then local g=b[2]f=not(g~="0"and e==g)end if f then return redis.error_reply("EMQSTALE update token mismatch")end end if#b>1 then c("HDEL",a[1],"")end c("HSET",a[1],"payload",b[1])return 1 end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
