--!df flags=allow-undeclared-keys
-- EMQ.GROUTE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=4 then c="ERR EMQ.GROUTE takes 4 keys"break end if#b~=1 then c="ERR wrong number of arguments for 'EMQ.GROUTE' command"break end do local d=b[1]if not(#d>=1 and#d<=256 and not string.find(d,"[{}%z]"))then c="ERR EMQ.GROUTE bad argument group"break end end local d=string.sub(a[1],1,-5)if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."rate"or a[2]~=d.."glimit"or a[3]~=d.."gweight"or a[4]~=d.."paused"then c="ERR EMQ.GROUTE keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=a[1]local f=b[1]if string.sub(f,1,1)~="@"then return 0 end local g=d("HEXISTS",a[2],f)+d("HEXISTS",a[3],f)+d("SISMEMBER",a[4],f)local h=d("HEXISTS",e,"d"..f)==1 local i=d("HDEL",e,"s"..f)==1 if g==0 then if not h then d("HDEL",e,"m"..f)end if i and d("HINCRBY",e,"n",-1)<=0 then d("HDEL",e,"n")end return 0 end d("HSET",e,"s"..f,"1")if not h then d("HSET",e,"m"..f,"0")end if not i then d("HINCRBY",e,"n",1)end return 1 end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
