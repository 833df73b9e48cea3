--!df flags=allow-undeclared-keys
-- EMQ.OOPEN. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)if#a~=2 then return redis.error_reply("ERR EMQ.OOPEN takes 2 keys")elseif#b~=2 then return redis.error_reply("ERR wrong number of arguments for 'EMQ.OOPEN' command")elseif (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end)(b[2],0,9007199254740991)then local c=a[2]if string.find(c,"^emq:{[^{}%z]*}:$")==nil or a[1]~=c.."job:"..b[1]then return redis.error_reply("ERR EMQ.OOPEN keys do not match the wire-4 layout")end else return redis.error_reply("ERR EMQ.OOPEN bad argument token")end a=a[1]local c=S("HMGET",a,"attempts","state","output")b=b[2]if b=="0"or c[1]~=b then return redis.error_reply("EMQSTALE output token mismatch")end if c[2]~="active"then return redis.error_reply("EMQSTATE job is not active")end if not c[3]then return 0 end local d=S("HGET",a..":watch","generation")local e=S("LINDEX",a..":output",-1)if not d or not e then return 0 end S("PEXPIRE",a..":output",3153600000000)S("PEXPIRE",a..":watch",3153600000000)local f=S("LLEN",a..":output")local g={nil,nil,nil,nil}for h,i in ipairs(S("HKEYS",a..":watch"))do if string.sub(i,1,2)=="p:"then g[#g+1]=string.sub(i,3)end end return{d,f,e,g}end}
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
