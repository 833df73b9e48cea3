--!df flags=allow-undeclared-keys
-- EMQ.PASTPOLICY. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=2 then c="ERR EMQ.PASTPOLICY takes 2 keys"elseif#b~=4 then c="ERR wrong number of arguments for 'EMQ.PASTPOLICY' command"elseif b[1]~="always"and b[1]~="if_absent"then c="ERR EMQ.PASTPOLICY bad argument when"elseif not s[2](b[2],0,9007199254740991)then c="ERR EMQ.PASTPOLICY bad argument bound"elseif b[3]~="0"and b[3]~="1"then c="ERR EMQ.PASTPOLICY bad argument required"elseif s[2](b[4],0,9007199254740991)then local d=a[2]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."past:state"then c="ERR EMQ.PASTPOLICY keys do not match the wire-4 layout"else c=""end else c="ERR EMQ.PASTPOLICY bad argument age_ms"end if c~=""then return redis.error_reply(c)end a=a[2]if b[1]=="if_absent"and(s[3](a.."past:state","bound")~=""or s[3](a.."past:state","off")~="")then return 0 end c=b[2]=="0";s[4](a,"off",c and"1"or"");s[4](a,"bound",c and""or b[2]);s[4](a,"required",c and""or b[3]);s[4](a,"age",c and""or b[4])local d=S("HMGET",a.."past:state","bound","required","bytes","since")S("DEL",a.."past:behind")if d[1]and d[2]=="1"then local e=s[5](d[3],0)local f=s[5](d[1],0)b=(T or s[6]())-s[5](d[4],T or s[6]())if e>=f then c="full"else c=b>=10000 and"late"or""end if c~=""then S("HSET",a.."past:behind","lag",c)end end return 1 end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end,
function(a,b)local c=redis.pcall("HGET",a,b)return type(c)=="string"and c or""end,
function(a,b,c)S("HDEL",a.."past:state",b)if c~=""then S("HSET",a.."past:state",b,c)end end,
function(a,b)return a and s[2](a,0,9007199254740991)and tonumber(a)or b end,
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
