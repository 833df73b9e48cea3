--!df flags=allow-undeclared-keys
-- EMQ.GCAP. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=2 then c="ERR EMQ.GCAP takes 2 keys"elseif#b<2 or#b>3 then c="ERR wrong number of arguments for 'EMQ.GCAP' command"else local d=b[1]if not(#d>=1 and#d<=256)or string.find(d,"[{}%z]")then c="ERR EMQ.GCAP bad argument group"elseif not s[2](b[2],0,2147483648)then c="ERR EMQ.GCAP bad argument cap"elseif#b>2 and b[3]~="exempt"then c="ERR EMQ.GCAP bad argument exempt"else d=a[2]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."gcap"then c="ERR EMQ.GCAP keys do not match the wire-4 layout"else c=""end end end if c~=""then return redis.error_reply(c)end a=a[2]c=b[1]local d=#b>2 and b[2]=="0"local e=S("HEXISTS",a.."gcap",c)==1 if b[2]~="0"and not e and S("HLEN",a.."gcap")>=100000 then return redis.error_reply("EMQFULL settings of lanes")end S("HLEN",a.."ginherited")e=S("ZCARD",a.."gexempt")>=100000 if d and e and not S("ZSCORE",a.."gexempt",c)then return redis.error_reply("EMQFULL settings of lanes")end S("HLEN",a.."meta")b=b[2]S("HDEL",a.."gcap",c)if b~="0"then S("HSET",a.."gcap",c,b)end;(
function(a,b,c,d)local e=(
function(a,b)local c=S("ZSCORE",a.."gexempt",b)return c and s[2](c,0,31)and tonumber(c)or 0 end)(a,b)if math.floor(e/c)~=2*math.floor(e/(2*c))==d then return end S("ZREM",a.."gexempt",b)if d or e>c then S("ZADD",a.."gexempt",d and e+c or e-c,b)end end)(a,c,8,d)if (
function(a,b)local c=redis.pcall("HGET",a,b)return type(c)=="string"and c or""end)(a.."meta","tenancy")~="2"then b=S("HLEN",a.."gcap")>0 for f,g in ipairs(S("HMGET",a.."meta","lane_concurrency","lane_ordered","lane_max","lane_max_waiting","max_waiting","fairness"))do if g then b=true end end S("HDEL",a.."meta","tenancy")if b then S("HSET",a.."meta","tenancy","1")end end return 1 end,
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
