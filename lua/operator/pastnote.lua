--!df flags=allow-undeclared-keys
-- EMQ.PASTNOTE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=2 then c="ERR EMQ.PASTNOTE takes 2 keys"elseif#b<2 or#b>3 then c="ERR wrong number of arguments for 'EMQ.PASTNOTE' command"elseif b[1]~="leader"and b[1]~="link"and b[1]~="new_link"and b[1]~="saved"and b[1]~="gap"then c="ERR EMQ.PASTNOTE bad argument note"elseif#b>2 and not s[2](b[3],0,4000000000000)then c="ERR EMQ.PASTNOTE bad argument ms"else local d=a[2]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."past:state"then c="ERR EMQ.PASTNOTE keys do not match the wire-4 layout"else c=""end end if c~=""then return redis.error_reply(c)end a=a[2]c=b[1]local d=b[2]local e=c=="new_link"and"link"or c local f=s[3](a.."past:state",e)if c=="link"and f~=""then return f end if c=="leader"and f~=d and s[4](s[3](a.."past:state","until"),0)>(T or s[5]())then return f end;s[6](a,e,d)b=(T or s[5]())+(#b>2 and b[3]+0 or 0)if c=="gap"then s[6](a,"gap_at",math.max(b,s[4](s[3](a.."past:state","gap_at"),0)))end if c=="leader"then s[6](a,"until",b)end return d end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end,
function(a,b)local c=redis.pcall("HGET",a,b)return type(c)=="string"and c or""end,
function(a,b)return a and s[2](a,0,9007199254740991)and tonumber(a)or b end,
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end,
function(a,b,c)S("HDEL",a.."past:state",b)if c~=""then S("HSET",a.."past:state",b,c)end end}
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
