--!df flags=allow-undeclared-keys
-- EMQ.MEASURE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.MEASURE takes 2 keys"break end if#b<2 then c="ERR wrong number of arguments for 'EMQ.MEASURE' command"break end local d=(
function(a,b)local c=#a if c-b>1000*2 then return"id"end local d=b while d<c do if d+1>=c or not (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end)(a[d+2],0,9007199254740991)then return"token"end d=d+2 end return""end)(b,2)if d~=""then c="ERR EMQ.MEASURE bad argument "..d break end local e=a[1]if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[2]~=e.."pending"then c="ERR EMQ.MEASURE keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=a[1]local f=s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)()do local g=b[1]local h=math.floor(f/60000)if g~="m"..string.format("%.0f",h)then return f end end do local g=b[2]local h=math.floor(f/3600000)if g~="h"..string.format("%.0f",h)then return f end end local g=d("EXISTS",e.."metrics:completed",e.."metrics:failed")if g==0 and d("EXISTS",e.."schedule",e.."active",a[2],e.."ring")==0 then return f end local h=e.."metrics:"..b[1]..":minutes"local i=e.."metrics:"..b[2]..":minutes"d("HLEN",h)d("HLEN",i);s[2](h,b)d("PEXPIRE",h,10800000);s[2](i,b)d("PEXPIRE",i,691200000)return f end,
function(a,b)local c=s.call local d=#b local e=""local f="{other}"for g=2,d-1,2 do local h=string.sub(b[g+1],5)if h~=e then repeat if not(#h>=1 and#h<=256 and not string.find(h,"[{}%z]"))then f="{other}"break end if c("HEXISTS",a,"name:"..h)==1 then f=h break end if c("HINCRBY",a,"names",1)>50 then f="{other}"break end c("HSET",a,"name:"..h,"1")f=h until true end e=h c("HINCRBY",a,string.sub(b[g+1],1,3)..":"..f,b[g+2]+0)end end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
