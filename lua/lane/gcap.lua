--!df flags=allow-undeclared-keys
-- EMQ.GCAP. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=a[2]local f=b[1]local g=#b>2 and b[2]=="0"local h=d("HEXISTS",a[1],f)==1 if b[2]~="0"and not h and d("HLEN",a[1])>=100000 then return redis.error_reply("EMQFULL settings of lanes")end if s[3](e,f,g)then return redis.error_reply("EMQFULL settings of lanes")end d("HLEN",e.."meta")d("HDEL",a[1],f)if b[2]~="0"then d("HSET",a[1],f,b[2])end s[7](e,f,8,g)s[8](e)return 1 end,
function(a,b)if#a~=2 then return"ERR EMQ.GCAP takes 2 keys"end if#b<2 or#b>3 then return"ERR wrong number of arguments for 'EMQ.GCAP' command"end if not s[4](b[1])then return"ERR EMQ.GCAP bad argument group"end if not s[5](b[2],0,2147483648)then return"ERR EMQ.GCAP bad argument cap"end if#b>2 and b[3]~="exempt"then return"ERR EMQ.GCAP bad argument exempt"end local c=a[2]if not s[6](c)or a[1]~=c.."gcap"then return"ERR EMQ.GCAP keys do not match the wire-4 layout"end return""end,
function(a,b,c)s.call("HLEN",a.."ginherited")local d=s.call("ZCARD",a.."gexempt")>=100000 return c and d and s.call("ZSCORE",a.."gexempt",b)==false end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end}
setmetatable(s,{__index=function(_,k)local f if k<=8 then if k<=7 then
f=function(a,b,c,d)local e=s[9](a,b)if s[10](e,c)==d then return end s.call("ZREM",a.."gexempt",b)if d or e>c then s.call("ZADD",a.."gexempt",d and e+c or e-c,b)end end else
f=function(a)local b=a.."meta"local c={"lane_concurrency","lane_ordered","lane_max","lane_max_waiting","max_waiting","fairness"}local d=s.call("HLEN",a.."gcap")>0 for e,f in ipairs(s.call("HMGET",b,unpack(c)))do if f~=false then d=true end end s.call("HDEL",b,"tenancy")if d then s.call("HSET",b,"tenancy","1")end end end else if k<=9 then
f=function(a,b)return s[11](s.call("ZSCORE",a.."gexempt",b),16+15,0)end else if k<=10 then
f=function(a,b)return math.floor(a/b)~=2*math.floor(a/(2*b))end else
f=function(a,b,c)return a~=false and s[5](a,0,b)and tonumber(a)or c end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
