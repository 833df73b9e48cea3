--!df flags=allow-undeclared-keys
-- EMQ.IDSUFFIX. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end if s.call("HEXISTS",a[2],"template")==0 then return-1 end local d=s.call("HGET",a[2],"id_suffix")if b[2]=="create"and d~=false and s[3](d,0,1048575)then return tonumber(d)end s.call("HSET",a[2],"id_suffix",b[3])return(b[3]+0)end,
function(a,b)if#a~=2 then return"ERR EMQ.IDSUFFIX takes 2 keys"end if#b~=3 then return"ERR wrong number of arguments for 'EMQ.IDSUFFIX' command"end if not s[4](b[1])then return"ERR EMQ.IDSUFFIX bad argument name"end if b[2]~="create"and b[2]~="replace"then return"ERR EMQ.IDSUFFIX bad argument mode"end if not s[3](b[3],0,1048575)then return"ERR EMQ.IDSUFFIX bad argument suffix"end local c=string.sub(a[1],-5)==":cron"and string.sub(a[1],1,-5)or string.sub(a[1],1,-7)local d=a[1]==c.."cron"and"cron"or"repeat"if not s[5](c)or a[1]~=c..d or a[2]~=c..d..":"..b[1]then return"ERR EMQ.IDSUFFIX keys do not match the wire-4 layout"end return""end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
