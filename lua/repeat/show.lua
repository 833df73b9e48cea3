--!df flags=allow-undeclared-keys
-- EMQ.SHOW. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.SHOW takes 2 keys"break end if#b>100 then c="ERR EMQ.SHOW bad argument name"break end local d=a[2]local e=a[1]==d.."cron"and"cron"or"repeat"if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d..e then c="ERR EMQ.SHOW keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e={nil,nil,nil,nil}for f,g in ipairs(b)do local h=d("ZSCORE",a[1],g)local i={h==false and""or h}if#g>=1 and#g<=256 and not string.find(g,"[{}%z]")then for j,k in ipairs(d("HGETALL",a[1]..":"..g))do i[#i+1]=k end end e[#e+1]=i end return e end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
