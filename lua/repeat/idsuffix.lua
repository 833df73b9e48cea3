--!df flags=allow-undeclared-keys
-- EMQ.IDSUFFIX. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s.call local d repeat if#a~=2 then d="ERR EMQ.IDSUFFIX takes 2 keys"break end if#b~=3 then d="ERR wrong number of arguments for 'EMQ.IDSUFFIX' command"break end do local e=b[1]if not(#e>=1 and#e<=256 and not string.find(e,"[{}%z]"))then d="ERR EMQ.IDSUFFIX bad argument name"break end end if b[2]~="create"and b[2]~="replace"then d="ERR EMQ.IDSUFFIX bad argument mode"break end if not s[2](b[3],0,1048575)then d="ERR EMQ.IDSUFFIX bad argument suffix"break end local e=string.sub(a[1],-5)==":cron"and string.sub(a[1],1,-5)or string.sub(a[1],1,-7)local f=a[1]==e.."cron"and"cron"or"repeat"if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=e..f or a[2]~=e..f..":"..b[1]then d="ERR EMQ.IDSUFFIX keys do not match the wire-4 layout"break end d=""until true if d~=""then return redis.error_reply(d)end if c("HEXISTS",a[2],"template")==0 then return-1 end local e=c("HGET",a[2],"id_suffix")if b[2]=="create"and e~=false and s[2](e,0,1048575)then return tonumber(e)end c("HSET",a[2],"id_suffix",b[3])return b[3]+0 end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
