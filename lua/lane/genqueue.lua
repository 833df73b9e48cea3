--!df flags=allow-undeclared-keys
-- EMQ.GENQUEUE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)if#a~=7 then return redis.error_reply("ERR EMQ.GENQUEUE takes 7 keys")elseif#b~=3 then return redis.error_reply("ERR wrong number of arguments for 'EMQ.GENQUEUE' command")else local c=b[3]if not(#c>=1 and#c<=256)or string.find(c,"[{}%z]")then return redis.error_reply("ERR EMQ.GENQUEUE bad argument group")else local d=string.sub(a[3],1,-5)if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."job:"..b[1]or a[2]~=d.."g:"..b[3]..":pending"or a[3]~=d.."ring"or a[4]~=d.."paused"or a[5]~=d.."glimit"or a[6]~=d.."gactive"or a[7]~=d.."wake"then return redis.error_reply("ERR EMQ.GENQUEUE keys do not match the wire-4 layout")end end end local c=a[1]local d=b[1]local e=b[3]if string.sub(d,1,3)~="JOB"then return redis.error_reply("EMQKIND job id must be JOB-namespaced")end if S("EXISTS",c)==1 then return 0 end local f=string.sub(a[3],1,-5)local g=S("ZCARD",f.."g:"..e..":pending")==0 S("LLEN",f.."ring")S("LLEN",f.."wake")local h=(
function(a,b)if S("SISMEMBER",a.."paused",b)==1 then return false end local c=S("HGET",a.."glimit",b)if not c then return true end local d=S("HGET",a.."gactive",b)return(not d and 0 or tonumber(d))<tonumber(c)end)(f,e)S("ZADD",f.."g:"..e..":pending",0,d)S("HSET",c,"state","pending","attempts","0","payload",b[2],"group",e)if g and h then S("RPUSH",f.."ring",e)a=a[7]S("LPUSH",a,"1")S("LTRIM",a,0,63)end return 1 end}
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
