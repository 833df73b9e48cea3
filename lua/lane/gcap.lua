--!df flags=allow-undeclared-keys
-- EMQ.GCAP. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.GCAP takes 2 keys"break end if#b<2 or#b>3 then c="ERR wrong number of arguments for 'EMQ.GCAP' command"break end do local d=b[1]if not(#d>=1 and#d<=256 and not string.find(d,"[{}%z]"))then c="ERR EMQ.GCAP bad argument group"break end end if not s[2](b[2],0,2147483648)then c="ERR EMQ.GCAP bad argument cap"break end if#b>2 and b[3]~="exempt"then c="ERR EMQ.GCAP bad argument exempt"break end local d=a[2]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."gcap"then c="ERR EMQ.GCAP keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=a[2]local f=b[1]local g=#b>2 and b[2]=="0"local h=d("HEXISTS",a[1],f)==1 if b[2]~="0"and not h and d("HLEN",a[1])>=100000 then return redis.error_reply("EMQFULL settings of lanes")end if (
function(a,b,c)local d=s.call d("HLEN",a.."ginherited")local e=d("ZCARD",a.."gexempt")>=100000 return c and e and d("ZSCORE",a.."gexempt",b)==false end)(e,f,g)then return redis.error_reply("EMQFULL settings of lanes")end d("HLEN",e.."meta")d("HDEL",a[1],f)if b[2]~="0"then d("HSET",a[1],f,b[2])end;(
function(a,b,c,d)local e=(
function(a,b)return (
function(a,b,c)return a~=false and s[2](a,0,b)and tonumber(a)or c end)(s.call("ZSCORE",a.."gexempt",b),31,0)end)(a,b)if math.floor(e/c)~=2*math.floor(e/(2*c))==d then return end s.call("ZREM",a.."gexempt",b)if d or e>c then s.call("ZADD",a.."gexempt",d and e+c or e-c,b)end end)(e,f,8,g);(
function(a)local b=s.call local c=a.."meta"local d={"lane_concurrency","lane_ordered","lane_max","lane_max_waiting","max_waiting","fairness"}local e=b("HLEN",a.."gcap")>0 for f,g in ipairs(b("HMGET",c,unpack(d)))do if g~=false then e=true end end b("HDEL",c,"tenancy")if e then b("HSET",c,"tenancy","1")end end)(e)return 1 end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
