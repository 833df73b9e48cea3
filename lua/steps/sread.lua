--!df flags=allow-undeclared-keys
-- EMQ.SREAD. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.SREAD takes 2 keys"break end if#b~=1 then c="ERR wrong number of arguments for 'EMQ.SREAD' command"break end local d=a[2]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."job:"..b[1]then c="ERR EMQ.SREAD keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call("HMGET",a[1],"state","cancel","steps")if d[1]==false then return-1 end local e=d[3]==false and{nil,nil,nil,nil}or s.call("HGETALL",a[1]..":steps")return{s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)(),d[2],d[1],e}end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
