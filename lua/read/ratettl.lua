--!df flags=allow-undeclared-keys
-- EMQ.RATETTL. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)if#a~=2 then return redis.error_reply("ERR EMQ.RATETTL takes 2 keys")elseif#b~=1 then return redis.error_reply("ERR wrong number of arguments for 'EMQ.RATETTL' command")elseif s[2](b[1],0,9007199254740991)then local c=string.sub(a[1],1,-8)if string.find(c,"^emq:{[^{}%z]*}:$")==nil or a[1]~=c.."limiter"or a[2]~=c.."meta"then return redis.error_reply("ERR EMQ.RATETTL keys do not match the wire-4 layout")end else return redis.error_reply("ERR EMQ.RATETTL bad argument max")end local c=string.sub(a[1],1,-8)a=b[1]if a=="0"then a=S("HGET",c.."meta","max")end if not a or not s[2](a,1,9007199254740991)then return 0 end local d=S("GET",c.."limiter")if not d or not s[2](d,0,9007199254740991)or tonumber(d)<tonumber(a)then return 0 end return math.max(0,S("PTTL",c.."limiter"))end,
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
