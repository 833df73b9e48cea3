--!df flags=allow-undeclared-keys
-- EMQ.LOG. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=2 then c="ERR EMQ.LOG takes 2 keys"elseif#b<2 or#b>3 then c="ERR wrong number of arguments for 'EMQ.LOG' command"elseif not s[2](b[2],0,1000000)then c="ERR EMQ.LOG bad argument keep"elseif#b>2 and not s[2](b[3],0,9007199254740991)then c="ERR EMQ.LOG bad argument token"else local d=string.sub(a[1],1,-19)if string.find(d,"^emq:{[^{}%z]*}:$")==nil or not (
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end for b=1,11 do local c=string.byte(a,b+3)local d=string.byte("AzL8n0Y58m7",b)if c~=d then return c<d end end return true end)(string.sub(a[1],-14))or a[1]~=d.."job:"..string.sub(a[1],-14)or a[2]~=d.."job:"..string.sub(a[1],-14)..":logs"then c="ERR EMQ.LOG keys do not match the wire-4 layout"else c=""end end if c~=""then return redis.error_reply(c)end local d=S("HMGET",a[1],"attempts","log_next")c=d[1]if not c then return-1 end if#b>2 then local e=b[3]if e=="0"or c~=e then return redis.error_reply("EMQSTALE log token mismatch")end end local e=a[1]local f=b[2]+0 local g=S("RPUSH",e..":logs",b[1])local h if f==0 or g<=f then h=g else S("LTRIM",e..":logs",-f,-1)h=f end a=a[1]d=d[2]b=b[1]d=d and s[2](d,0,999)and tonumber(d)or 0 b=string.format("%.0f",T or (
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end)()).." "..c.." "..string.format("%.0f",#b)S("HSET",a,"log:"..string.format("%.0f",d),b,"log_next",d+1<1000 and d+1 or 0)return h end,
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
