--!df flags=allow-undeclared-keys
-- EMQ.QRESUME. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)if#a~=2 then return redis.error_reply("ERR EMQ.QRESUME takes 2 keys")elseif#b~=0 then return redis.error_reply("ERR wrong number of arguments for 'EMQ.QRESUME' command")else local c=string.sub(a[1],1,-5)if string.find(c,"^emq:{[^{}%z]*}:$")==nil or a[1]~=c.."meta"or a[2]~=c.."wake"then return redis.error_reply("ERR EMQ.QRESUME keys do not match the wire-4 layout")end end local c=string.sub(a[1],1,-5)a=false if S("HDEL",c.."meta","paused")==1 then a=true end if a then (
function(a)a=a.."wake"if S("EXISTS",a)==0 then S("LTRIM",a,0,62)S("LPUSH",a,"1")end end)(c)end return 1 end}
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
