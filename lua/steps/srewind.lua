--!df flags=allow-undeclared-keys
-- EMQ.SREWIND. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s.call local d repeat if#a~=2 then d="ERR EMQ.SREWIND takes 2 keys"break end if#b~=3 then d="ERR wrong number of arguments for 'EMQ.SREWIND' command"break end if b[2]~="dead"and b[2]~="completed"then d="ERR EMQ.SREWIND bad argument state"break end do local e=b[3]~=""if e then local f=b[3]e=not(#f>=1 and#f<=256 and not string.find(f,"[{}%z]"))end if e then d="ERR EMQ.SREWIND bad argument step"break end end local e=a[2]if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=e.."job:"..b[1]then d="ERR EMQ.SREWIND keys do not match the wire-4 layout"break end d=""until true if d~=""then return redis.error_reply(d)end local e=a[1]..":steps"local f=b[3]local g=c("HMGET",a[1],"state","steps")if g[1]==false then return"gone"end if g[1]~=b[2]then return"wrong_state"end do local h=f~=""if h then local i=g[2]h=not(i~=false and i~="messages")or c("HEXISTS",e,"s:"..f)==0 end if h then return"no_step"end end c("HDEL",e,"from")if f~=""then c("HSET",e,"from",f)end return"ok"end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
