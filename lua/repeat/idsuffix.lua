--!df flags=allow-undeclared-keys
-- EMQ.IDSUFFIX. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=2 then c="ERR EMQ.IDSUFFIX takes 2 keys"elseif#b~=3 then c="ERR wrong number of arguments for 'EMQ.IDSUFFIX' command"else local d=b[1]if not(#d>=1 and#d<=256)or string.find(d,"[{}%z]")then c="ERR EMQ.IDSUFFIX bad argument name"elseif b[2]~="create"and b[2]~="replace"then c="ERR EMQ.IDSUFFIX bad argument mode"elseif s[2](b[3],0,1048575)then d=string.sub(a[1],-5)==":cron"and string.sub(a[1],1,-5)or string.sub(a[1],1,-7)local e=a[1]==d.."cron"and"cron"or"repeat"if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d..e or a[2]~=d..e..":"..b[1]then c="ERR EMQ.IDSUFFIX keys do not match the wire-4 layout"else c=""end else c="ERR EMQ.IDSUFFIX bad argument suffix"end end if c~=""then return redis.error_reply(c)end a=a[2]if S("HEXISTS",a,"template")~=1 then return-1 end local d=S("HGET",a,"id_suffix")if b[2]=="create"and d and s[2](d,0,1048575)then return tonumber(d)end S("HSET",a,"id_suffix",b[3])return b[3]+0 end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end}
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
