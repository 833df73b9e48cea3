--!df flags=allow-undeclared-keys
-- EMQ.RATETTL. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.RATETTL takes 2 keys"break end if#b~=1 then c="ERR wrong number of arguments for 'EMQ.RATETTL' command"break end if not s[2](b[1],0,9007199254740991)then c="ERR EMQ.RATETTL bad argument max"break end local d=string.sub(a[1],1,-8)if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."limiter"or a[2]~=d.."meta"then c="ERR EMQ.RATETTL keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=b[1]if e=="0"then e=d("HGET",a[2],"max")end if e==false or not s[2](e,1,9007199254740991)then return 0 end local f=d("GET",a[1])if f==false or not s[2](f,0,9007199254740991)or tonumber(f)<tonumber(e)then return 0 end return math.max(0,d("PTTL",a[1]))end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
