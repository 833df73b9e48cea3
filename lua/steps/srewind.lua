--!df flags=allow-undeclared-keys
-- EMQ.SREWIND. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=a[1]..":steps"local e=b[3]local f=s.call("HMGET",a[1],"state","steps")if f[0+1]==false then return"gone"end if f[0+1]~=b[2]then return"wrong_state"end if e~=""and(not s[3](f[1+1])or s.call("HEXISTS",d,"s:"..e)==0)then return"no_step"end s.call("HDEL",d,"from")if e~=""then s.call("HSET",d,"from",e)end return"ok"end,
function(a,b)if#a~=2 then return"ERR EMQ.SREWIND takes 2 keys"end if#b~=3 then return"ERR wrong number of arguments for 'EMQ.SREWIND' command"end if b[2]~="dead"and b[2]~="completed"then return"ERR EMQ.SREWIND bad argument state"end if b[3]~=""and not s[4](b[3])then return"ERR EMQ.SREWIND bad argument step"end local c=a[2]if not s[5](c)or a[1]~=c.."job:"..b[1]then return"ERR EMQ.SREWIND keys do not match the wire-4 layout"end return""end,
function(a)return a~=false and a~="messages"end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
