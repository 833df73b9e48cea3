--!df flags=allow-undeclared-keys
-- EMQ.MEASURE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=2 then c="ERR EMQ.MEASURE takes 2 keys"elseif#b<2 then c="ERR wrong number of arguments for 'EMQ.MEASURE' command"else local d=#b local e if d-2>2000 then e="id"else local f=false local g=2 while g<d do if g+1>=d or not (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end)(b[g+2],0,9007199254740991)then e="token"f=true break end g=g+2 end if not f then e=""end end if e~=""then c="ERR EMQ.MEASURE bad argument "..e else d=a[1]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[2]~=d.."pending"then c="ERR EMQ.MEASURE keys do not match the wire-4 layout"else c=""end end end if c~=""then return redis.error_reply(c)end a=a[1]c=T or (
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end)()if b[1]~="m"..string.format("%.0f",math.floor(c/60000))then return c end if b[2]~="h"..string.format("%.0f",math.floor(c/3600000))then return c end if S("EXISTS",a.."metrics:completed",a.."metrics:failed")>0 or S("EXISTS",a.."schedule",a.."active",a.."pending",a.."ring")>0 then local d=a.."metrics:"..b[1]..":minutes"a=a.."metrics:"..b[2]..":minutes"S("HLEN",d)S("HLEN",a);s[2](d,b)S("PEXPIRE",d,10800000);s[2](a,b)S("PEXPIRE",a,691200000)end return c end,
function(a,b)local c=""local d="{other}"for e=3,#b,2 do local f=string.sub(b[e],5)if f~=c then if not(#f>=1 and#f<=256)or string.find(f,"[{}%z]")then d="{other}"elseif S("HEXISTS",a,"name:"..f)==1 then d=f elseif S("HINCRBY",a,"names",1)>50 then d="{other}"else S("HSET",a,"name:"..f,"1")d=f end end c=f S("HINCRBY",a,string.sub(b[e],1,3)..":"..d,b[e+1]+0)end end}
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
