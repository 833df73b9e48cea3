--!df flags=allow-undeclared-keys
-- EMQ.SLEAVE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.SLEAVE takes 2 keys"break end if#b~=3 then c="ERR wrong number of arguments for 'EMQ.SLEAVE' command"break end do local d=b[1]if not(#d>=1 and#d<=256 and not string.find(d,"[{}%z]"))then c="ERR EMQ.SLEAVE bad argument name"break end end local d=a[2]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."stream:"..b[1]then c="ERR EMQ.SLEAVE keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end if#s.call("XPENDING",a[1],b[2],"-","+",1,b[3])>0 then return 0 end s.call("XGROUP","DELCONSUMER",a[1],b[2],b[3])return 1 end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
