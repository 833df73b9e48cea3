--!df flags=allow-undeclared-keys
-- EMQ.SCHEDULE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=2 then c="ERR EMQ.SCHEDULE takes 2 keys"elseif#b~=4 then c="ERR wrong number of arguments for 'EMQ.SCHEDULE' command"elseif b[3]~="at"and b[3]~="in"then c="ERR EMQ.SCHEDULE bad argument mode"elseif (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end)(b[4],0,9007199254740991)then local d=string.sub(a[2],1,-9)if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."job:"..b[1]or a[2]~=d.."schedule"then c="ERR EMQ.SCHEDULE keys do not match the wire-4 layout"else c=""end else c="ERR EMQ.SCHEDULE bad argument ms"end if c~=""then return redis.error_reply(c)end c=b[1]if string.sub(c,1,3)~="JOB"then return redis.error_reply("EMQKIND job id must be JOB-namespaced")end if S("EXISTS",a[1])==1 then return 0 end local d=b[4]+0 S("ZADD",a[2],b[3]=="in"and math.min((T or (
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end)())+d,9007199254740991)or d,c)S("HSET",a[1],"state","scheduled","attempts","0","payload",b[2])return 1 end}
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
