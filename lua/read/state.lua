--!df flags=allow-undeclared-keys
-- EMQ.STATE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=6 then c="ERR EMQ.STATE takes 6 keys"break end if#b~=1 then c="ERR wrong number of arguments for 'EMQ.STATE' command"break end local d=a[6]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."pending"or a[2]~=d.."active"or a[3]~=d.."schedule"or a[4]~=d.."dead"or a[5]~=d.."job:"..b[1]then c="ERR EMQ.STATE keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=b[1]if d("ZSCORE",a[1],e)~=false then return"pending"end if d("ZSCORE",a[2],e)~=false then return"active"end if d("ZSCORE",a[3],e)~=false then return"scheduled"end if d("ZSCORE",a[4],e)~=false then return"dead"end local f=d("HMGET",a[5],"state","group")local g=f[1]local h=f[2]if g==false then return"absent"end if g=="awaiting_children"then return g end do local i=h~=false if i then local j=a[6]i=d("ZSCORE",j.."g:"..h..":pending",e)~=false end if i then return"pending"end end if d("ZSCORE",a[6].."completed",e)~=false then return"completed"end return"unknown"end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
