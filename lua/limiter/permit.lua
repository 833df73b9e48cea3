--!df flags=allow-undeclared-keys
-- EMQ.PERMIT. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c=#a local d if c<=2 or a[3]~=a[1]..":deferred"then d=a else d={nil,nil,nil,nil}for e=0,c-1 do if e~=2 then d[#d+1]=a[e+1]end end end if#d~=3 then a="ERR EMQ.PERMIT takes 3 keys"elseif#b~=3 then a="ERR wrong number of arguments for 'EMQ.PERMIT' command"else c=b[1]if not(#c>=1 and#c<=256)or string.find(c,"[{}%z]")then a="ERR EMQ.PERMIT bad argument permit"elseif not s[2](b[2],0,2147483648)then a="ERR EMQ.PERMIT bad argument lease_ms"elseif s[2](b[3],0,2147483648)then local e=string.sub(d[1],1,-8)if string.find(e,"^emq:{[^{}%z]*}:$")==nil or d[1]~=e.."permits"or d[2]~=e.."permits:waiting"or d[3]~=e.."permits:usage"then a="ERR EMQ.PERMIT keys do not match the wire-4 layout"else a=""end else a="ERR EMQ.PERMIT bad argument held_ms"end end if a~=""then return redis.error_reply(a)end a=d[1]c=d[2]d=b[1]b=b[2]+0 local e=S("ZSCORE",a,d)e=e and math.floor(tonumber(e)*1+0.5)>(T or s[3]())if b==0 and not e then S("ZREM",c,d)end S("ZREM",a,d)if b>0 then S("ZADD",a,(T or s[3]())+b,d)if S("PTTL",a)<b then S("PEXPIRE",a,b)end end return e and 1 or 0 end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end,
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
