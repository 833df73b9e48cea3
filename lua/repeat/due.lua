--!df flags=allow-undeclared-keys
-- EMQ.DUE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=3 then c="ERR EMQ.DUE takes 3 keys"elseif#b~=3 then c="ERR wrong number of arguments for 'EMQ.DUE' command"elseif not s[2](b[1],0,100000)then c="ERR EMQ.DUE bad argument cron_offset"elseif not s[2](b[2],0,100000)then c="ERR EMQ.DUE bad argument repeat_offset"elseif s[2](b[3],0,1000)then local d=a[3]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."repeat"or a[2]~=d.."cron"then c="ERR EMQ.DUE keys do not match the wire-4 layout"else c=""end else c="ERR EMQ.DUE bad argument limit"end if c~=""then return redis.error_reply(c)end local d={nil,nil,nil,nil}c=b[3]+0;s[3](d,a[3],"cron",b[1]+0,c);s[3](d,a[3],"repeat",b[2]+0,c)local e=math.min(s[4](a[1]),s[4](a[2]))return{T or s[5](),e==9007199254740991 and-1 or e,d}end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end,
function(a,b,c,d,e)if e==0 then return end b=b..c for f,g in ipairs(S("ZRANGEBYSCORE",b,"-inf",T or s[5](),"LIMIT",d,e))do local h=S("ZSCORE",b,g)local i=S("HMGET",b..":"..g,"every_ms","rev","rule","policy","limit","until","fired")local j=#a a[j+1]=c a[j+2]=g a[j+3]=h or""for k,l in ipairs(i)do a[#a+1]=l or""end end end,
function(a)local b=S("ZRANGEBYSCORE",a,"("..string.format("%.0f",T or s[5]()),"+inf","LIMIT",0,1)if#b==0 then return 9007199254740991 end local c=S("ZSCORE",a,b[1])return c and s[2](c,0,9007199254740991)and tonumber(c)or 9007199254740991 end,
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end}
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
