--!df flags=allow-undeclared-keys
-- EMQ.QPAUSE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=1 then c="ERR EMQ.QPAUSE takes 1 keys"break end if#b~=0 then c="ERR wrong number of arguments for 'EMQ.QPAUSE' command"break end local d=string.sub(a[1],1,-5)if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."meta"then c="ERR EMQ.QPAUSE keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end s.call("HDEL",a[1],"paused")s.call("HSET",a[1],"paused","1")return 1 end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
