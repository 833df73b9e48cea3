--!df flags=allow-undeclared-keys
-- EMQ.STATE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)if#a~=6 then return redis.error_reply("ERR EMQ.STATE takes 6 keys")elseif#b~=1 then return redis.error_reply("ERR wrong number of arguments for 'EMQ.STATE' command")else local c=a[6]if string.find(c,"^emq:{[^{}%z]*}:$")==nil or a[1]~=c.."pending"or a[2]~=c.."active"or a[3]~=c.."schedule"or a[4]~=c.."dead"or a[5]~=c.."job:"..b[1]then return redis.error_reply("ERR EMQ.STATE keys do not match the wire-4 layout")end end local c=a[6]a=a[5]b=b[1]for d,e in ipairs({"pending","active","scheduled","dead"})do if S("ZSCORE",(
function(a,b,c)if b=="pending"and c then return a.."g:"..c..":pending"end if b=="scheduled"then return a.."schedule"end return b=="awaiting_children"and a.."awaiting"or a..b end)(c,e,false),b)then return e end end local d=S("HMGET",a,"state","group")a=d[1]d=d[2]if not a then return"absent"end if a=="awaiting_children"then return a end if d and S("ZSCORE",c.."g:"..d..":pending",b)then return"pending"end if S("ZSCORE",c.."completed",b)then return"completed"end return"unknown"end}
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
