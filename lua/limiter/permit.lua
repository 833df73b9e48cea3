--!df flags=allow-undeclared-keys
-- EMQ.PERMIT. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=a[0+1]local f=b[1]local g=(b[2]+0)local h=d("ZSCORE",e,f)local i=h~=false and s[3](h,1)>s[4]()local j=d("ZCARD",a[1+1])+d("ZCARD",a[2+1])local k=d("HGET",a[3+1],"hold")d("ZREM",e,f)if g>0 then d("ZADD",e,s[4]()+g,f)s[5](e,g)elseif not i then d("ZREM",a[1+1],f)elseif j>0 then s[6](a[3+1],k,(b[3]+0))end return i and 1 or 0 end,
function(a,b)if#a~=4 then return"ERR EMQ.PERMIT takes 4 keys"end if#b~=3 then return"ERR wrong number of arguments for 'EMQ.PERMIT' command"end if not s[7](b[1])then return"ERR EMQ.PERMIT bad argument permit"end if not s[8](b[2],0,2147483648)then return"ERR EMQ.PERMIT bad argument lease_ms"end if not s[8](b[3],0,2147483648)then return"ERR EMQ.PERMIT bad argument held_ms"end local c=string.sub(a[1],1,-8)if not s[9](c)or a[1]~=c.."permits"or a[2]~=c.."permits:waiting"or a[3]~=c.."permits:deferred"or a[4]~=c.."permits:usage"then return"ERR EMQ.PERMIT keys do not match the wire-4 layout"end return""end,
function(a,b)return math.floor(tonumber(a)*b+0.5)end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a,b)if s.call("PTTL",a)<b then s.call("PEXPIRE",a,b)end end,
function(a,b,c)local d=s[10](b,2147483648,0)local e=d*(4-1)+math.min(c,d*4)local f=d==0 and c or math.floor((2*e+4)/(2*4))s.call("HSET",a,"hold",math.max(1,f))s[5](a,c+10000)end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a,b,c)return a~=false and s[8](a,0,b)and tonumber(a)or c end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
