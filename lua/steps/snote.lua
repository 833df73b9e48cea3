--!df flags=allow-undeclared-keys
-- EMQ.SNOTE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)if#a~=2 then return redis.error_reply("ERR EMQ.SNOTE takes 2 keys")elseif#b~=3 then return redis.error_reply("ERR wrong number of arguments for 'EMQ.SNOTE' command")elseif (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end)(b[2],0,9007199254740991)then local c=a[2]if string.find(c,"^emq:{[^{}%z]*}:$")==nil or a[1]~=c.."job:"..b[1]then return redis.error_reply("ERR EMQ.SNOTE keys do not match the wire-4 layout")end else return redis.error_reply("ERR EMQ.SNOTE bad argument token")end local c=S("HMGET",a[1],"state","attempts","steps")if c[1]=="active"and c[2]==b[2]then c=c[3]if not c or c=="messages"then return 0 end else return 0 end;(
function(a,b,c)S("HDEL",a..":steps",b)if c~=""then S("HSET",a..":steps",b,c)end end)(a[1],"running",b[3])return 1 end}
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
