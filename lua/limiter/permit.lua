--!df flags=allow-undeclared-keys
-- EMQ.PERMIT. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s.call local d repeat if#a~=4 then d="ERR EMQ.PERMIT takes 4 keys"break end if#b~=3 then d="ERR wrong number of arguments for 'EMQ.PERMIT' command"break end do local e=b[1]if not(#e>=1 and#e<=256 and not string.find(e,"[{}%z]"))then d="ERR EMQ.PERMIT bad argument permit"break end end if not s[2](b[2],0,2147483648)then d="ERR EMQ.PERMIT bad argument lease_ms"break end if not s[2](b[3],0,2147483648)then d="ERR EMQ.PERMIT bad argument held_ms"break end local e=string.sub(a[1],1,-8)if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=e.."permits"or a[2]~=e.."permits:waiting"or a[3]~=e.."permits:deferred"or a[4]~=e.."permits:usage"then d="ERR EMQ.PERMIT keys do not match the wire-4 layout"break end d=""until true if d~=""then return redis.error_reply(d)end local e=c local f=a[1]local g=b[1]local h=b[2]+0 local i=e("ZSCORE",f,g)local j=i~=false and math.floor(tonumber(i)*1+0.5)>(s.instant or s[3]())local k=e("ZCARD",a[2])+e("ZCARD",a[3])local l=e("HGET",a[4],"hold")e("ZREM",f,g)if h>0 then e("ZADD",f,(s.instant or s[3]())+h,g)do if c("PTTL",f)<h then c("PEXPIRE",f,h)end end elseif not j then e("ZREM",a[2],g)elseif k>0 then do local m=a[4]local n=b[3]+0 do local o=(
function(a,b,c)return a~=false and s[2](a,0,b)and tonumber(a)or c end)(l,2147483648,0)local p=o*(4-1)+math.min(n,o*4)local q=o==0 and n or math.floor((2*p+4)/(2*4))c("HSET",m,"hold",1>q and 1 or q)do local r=n+10000 do if c("PTTL",m)<r then c("PEXPIRE",m,r)end end end end end end return j and 1 or 0 end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end,
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
