--!df flags=allow-undeclared-keys
-- EMQ.GROUTE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)if#a~=4 then return redis.error_reply("ERR EMQ.GROUTE takes 4 keys")elseif#b~=1 then return redis.error_reply("ERR wrong number of arguments for 'EMQ.GROUTE' command")else local c=b[1]if not(#c>=1 and#c<=256)or string.find(c,"[{}%z]")then return redis.error_reply("ERR EMQ.GROUTE bad argument group")else local d=string.sub(a[1],1,-5)if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."rate"or a[2]~=d.."glimit"or a[3]~=d.."gweight"or a[4]~=d.."paused"then return redis.error_reply("ERR EMQ.GROUTE keys do not match the wire-4 layout")end end end local c=string.sub(a[1],1,-5)a=b[1]if string.sub(a,1,1)~="@"then return 0 end b=S("HEXISTS",c.."glimit",a)==1 local d=S("HEXISTS",c.."gweight",a)==1 b=S("SISMEMBER",c.."paused",a)==1 or b or d d=c.."rate"local e=S("HEXISTS",c.."rate","d"..a)==1 local f=S("HDEL",d,"s"..a)==1 if b then S("HSET",d,"s"..a,"1")if not e then S("HSET",d,"m"..a,"0")end if not f then S("HINCRBY",d,"n",1)end else if not e then S("HDEL",d,"m"..a)end if f and S("HINCRBY",c.."rate","n",-1)<=0 then S("HDEL",c.."rate","n")end end return b and 1 or 0 end}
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
