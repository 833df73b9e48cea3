--!df flags=allow-undeclared-keys
-- EMQ.LANEJOBS. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=2 then c="ERR EMQ.LANEJOBS takes 2 keys"elseif#b~=2 then c="ERR wrong number of arguments for 'EMQ.LANEJOBS' command"else local d=b[1]if not(#d>=1 and#d<=256)or string.find(d,"[{}%z]")then c="ERR EMQ.LANEJOBS bad argument group"elseif (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end)(b[2],1,10000)then d=a[2]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."active"then c="ERR EMQ.LANEJOBS keys do not match the wire-4 layout"else c=""end else c="ERR EMQ.LANEJOBS bad argument most"end end if c~=""then return redis.error_reply(c)end c=b[2]+0 local d={nil,nil,nil,nil}for e,f in ipairs({"pending","scheduled","awaiting_children","active"})do local g=c-#d+1 local h=S("ZRANGE",(
function(a,b,c)if b=="pending"and c then return a.."g:"..c..":pending"end if b=="scheduled"then return a.."schedule"end return b=="awaiting_children"and a.."awaiting"or a..b end)(a[2],f,b[1]),0,g-1)if#d+#h>c then return-1 end for i,j in ipairs(h)do d[#d+1]=j end end return d end}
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
