--!df flags=allow-undeclared-keys
-- EMQ.WPAUSE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)if#a~=2 then return redis.error_reply("ERR EMQ.WPAUSE takes 2 keys")elseif#b~=2 then return redis.error_reply("ERR wrong number of arguments for 'EMQ.WPAUSE' command")elseif b[2]~="on"and b[2]~="off"then return redis.error_reply("ERR EMQ.WPAUSE bad argument paused")else local c=a[2]if string.find(c,"^emq:{[^{}%z]*}:$")==nil or a[1]~=c.."workers"then return redis.error_reply("ERR EMQ.WPAUSE keys do not match the wire-4 layout")end end a=a[2]local c=b[1]local d=S("HGET",a.."workers",c)if not d or string.sub(d,1,1)~="{"then return-1 end b=b[2]=="on"if(d and string.sub(d,1,15)=="{\"paused\":true,")==b then return 0 end S("PUBLISH",a.."control","w"..c)d=d and string.sub(d,1,15)=="{\"paused\":true,"and string.sub(d,16)or string.sub(d,2)S("HDEL",a.."workers",c)S("HSET",a.."workers",c,b and"{\"paused\":true,"..d or"{"..d)return 1 end}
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
