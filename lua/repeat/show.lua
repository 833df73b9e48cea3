--!df flags=allow-undeclared-keys
-- EMQ.SHOW. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)if#a~=2 then return redis.error_reply("ERR EMQ.SHOW takes 2 keys")elseif#b>100 then return redis.error_reply("ERR EMQ.SHOW bad argument name")else local c=a[2]local d=a[1]==c.."cron"and"cron"or"repeat"if string.find(c,"^emq:{[^{}%z]*}:$")==nil or a[1]~=c..d then return redis.error_reply("ERR EMQ.SHOW keys do not match the wire-4 layout")end end a=a[1]local c={nil,nil,nil,nil}for d,e in ipairs(b)do local f=S("ZSCORE",a,e)local g={f or""}if#e>=1 and#e<=256 and not string.find(e,"[{}%z]")then for h,i in ipairs(S("HGETALL",a..":"..e))do g[#g+1]=i end end c[#c+1]=g end return c end}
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
