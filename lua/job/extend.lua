--!df flags=allow-undeclared-keys
-- EMQ.EXTEND. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.EXTEND takes 2 keys"break end if#b~=3 then c="ERR wrong number of arguments for 'EMQ.EXTEND' command"break end if not s[2](b[2],0,9007199254740991)then c="ERR EMQ.EXTEND bad argument token"break end if not s[2](b[3],1,2147483648)then c="ERR EMQ.EXTEND bad argument lease_ms"break end local d=string.sub(a[1],1,-7)if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."active"or a[2]~=d.."job:"..b[1]then c="ERR EMQ.EXTEND keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=d("HMGET",a[2],"attempts","cancel")if e[1]==false then return-1 end do local f=e[1]local g=b[2]if not(g~="0"and f==g)or d("ZSCORE",a[1],b[1])==false then return redis.error_reply("EMQSTALE extend token mismatch")end end d("ZREM",a[1],b[1])d("ZADD",a[1],(s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)())+(b[3]+0),b[1])return e[2]==false and 1 or 2 end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
