--!df flags=allow-undeclared-keys
-- EMQ.UPDATE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)if#a~=1 then return redis.error_reply("ERR EMQ.UPDATE takes 1 keys")elseif#b<1 or#b>2 then return redis.error_reply("ERR wrong number of arguments for 'EMQ.UPDATE' command")elseif#b>1 and not (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end)(b[2],0,9007199254740991)then return redis.error_reply("ERR EMQ.UPDATE bad argument token")else local c=string.sub(a[1],1,-19)if string.find(c,"^emq:{[^{}%z]*}:$")==nil or not (
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end for b=1,11 do local c=string.byte(a,b+3)local d=string.byte("AzL8n0Y58m7",b)if c~=d then return c<d end end return true end)(string.sub(a[1],-14))or a[1]~=c.."job:"..string.sub(a[1],-14)then return redis.error_reply("ERR EMQ.UPDATE keys do not match the wire-4 layout")end end local c=S("HGET",a[1],"attempts")if not c then return-1 end if#b>1 then local d=b[2]if d=="0"or c~=d then return redis.error_reply("EMQSTALE update token mismatch")end end if#b>1 then S("HDEL",a[1],"")end S("HSET",a[1],"payload",b[1])return 1 end}
local v=redis.REDIS_VERSION_NUM or 0
if v>=0x70100 and v<=0x70204 and(redis.VALKEY_VERSION_NUM or 0)<0x80000 then S=function(...)local a={...}
for i=2,#a do if type(a[i])=="number"then a[i]=string.format("%.17g",a[i])end end return redis.call(unpack(a))end end
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
S=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
