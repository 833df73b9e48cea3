--!df flags=allow-undeclared-keys
-- EMQ.SREWIND. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.SREWIND takes 2 keys"break end if#b<3 or#b>4 then c="ERR wrong number of arguments for 'EMQ.SREWIND' command"break end if b[2]~="dead"and b[2]~="completed"and b[2]~="blocked"then c="ERR EMQ.SREWIND bad argument state"break end if b[3]~=""then local d=b[3]if not(#d>=1 and#d<=256)or string.find(d,"[{}%z]")then c="ERR EMQ.SREWIND bad argument step"break end end if#b>3 and b[4]~="clean_up"then c="ERR EMQ.SREWIND bad argument only"break end local d=a[2]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."job:"..b[1]then c="ERR EMQ.SREWIND keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end a=a[1]c=b[3]local d=#b>3 and"{}"or c local e=S("HMGET",a,"state","steps","blocked")if not e[1]then return"gone"end if b[2]=="blocked"then if not e[3]or e[1]~="scheduled"and e[1]~="pending"then return"wrong_state"end elseif e[1]~=b[2]then return"wrong_state"end if d~=""then b=e[2]if not b or b=="messages"then return"no_step"end end if c~=""and S("HEXISTS",a..":steps","s:"..c)~=1 then return"no_step"end;(
function(a,b,c)S("HDEL",a..":steps",b)if c~=""then S("HSET",a..":steps",b,c)end end)(a,"from",d)return"ok"end}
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
