--!df flags=allow-undeclared-keys
-- EMQ.WPAUSE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.WPAUSE takes 2 keys"break end if#b~=2 then c="ERR wrong number of arguments for 'EMQ.WPAUSE' command"break end if b[2]~="on"and b[2]~="off"then c="ERR EMQ.WPAUSE bad argument paused"break end local d=a[2]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."workers"then c="ERR EMQ.WPAUSE keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=b[1]local f=d("HGET",a[1],e)if f==false or string.sub(f,1,1)~="{"then return-1 end local g=b[2]=="on"if s[2](f)==g then return 0 end do local h=a[2]do s.call("PUBLISH",h.."control","w"..e)end end d("HDEL",a[1],e)d("HSET",a[1],e,(
function(a,b)local c=s[2](a)and string.sub(a,16)or string.sub(a,2)return b and"{\"paused\":true,"..c or"{"..c end)(f,g))return 1 end,
function(a)return a~=false and string.sub(a,1,15)=="{\"paused\":true,"end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
