--!df flags=allow-undeclared-keys
-- EMQ.GPAUSE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.GPAUSE takes 2 keys"break end if#b~=1 then c="ERR wrong number of arguments for 'EMQ.GPAUSE' command"break end do local d=b[1]if not(#d>=1 and#d<=256 and not string.find(d,"[{}%z]"))then c="ERR EMQ.GPAUSE bad argument group"break end end local d=string.sub(a[1],1,-7)if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."paused"or a[2]~=d.."ring"then c="ERR EMQ.GPAUSE keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call if d("SISMEMBER",a[1],b[1])==1 then return 1 end if d("SCARD",a[1])>=100000 then return redis.error_reply("EMQFULL settings of lanes")end d("LREM",a[2],0,b[1])d("SADD",a[1],b[1])return 1 end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
