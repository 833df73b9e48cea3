--!df flags=allow-undeclared-keys
-- EMQ.RPAUSE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=3 then c="ERR EMQ.RPAUSE takes 3 keys"elseif#b~=4 then c="ERR wrong number of arguments for 'EMQ.RPAUSE' command"else local d=b[1]if not(#d>=1 and#d<=256)or string.find(d,"[{}%z]")then c="ERR EMQ.RPAUSE bad argument name"elseif b[2]~="on"and b[2]~="off"then c="ERR EMQ.RPAUSE bad argument mode"elseif not s[2](b[3],0,9007199254740991)then c="ERR EMQ.RPAUSE bad argument rev"elseif s[2](b[4],0,9007199254740991)then d=a[3]local e=a[1]==d.."cron"and"cron"or"repeat"if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d..e or a[2]~=d..e..":"..b[1]then c="ERR EMQ.RPAUSE keys do not match the wire-4 layout"else c=""end else c="ERR EMQ.RPAUSE bad argument next_at"end end if c~=""then return redis.error_reply(c)end c=a[1]local d=a[2]local e=b[1]local f=S("ZSCORE",c,e)local g=S("HMGET",d,"every_ms","template","rev","limit","until","overlap","fired","last","group","skipped","earlier")if not g[2]or not f then return-1 end local h=b[3]if h~="0"and s[3](g[3])~=tonumber(h)then return 0 end local i=S("HGET",d,"paused")h=s[3](f)==9007199254740991 and i if h~=false==(b[2]=="on")then return 1 end if not h then S("ZREM",c,e)S("ZADD",c,9007199254740991,e)S("HSET",d,"paused",s[3](f))return 1 end local j=s[3](h)b=j>(T or (
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end)())and j or b[4]+0 local k=s[3](g[7])f=g[4]g=g[5]if f and k>=s[3](f)then h=9007199254740991 elseif g and b>s[3](g)then h=9007199254740991 else h=b end S("PUBLISH",a[3].."control","r")S("HDEL",d,"paused")S("ZADD",c,h,e)return 1 end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end,
function(a)return a and s[2](a,0,9007199254740991)and tonumber(a)or 0 end}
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
