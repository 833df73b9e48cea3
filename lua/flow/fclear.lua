--!df flags=allow-undeclared-keys
-- EMQ.FCLEAR. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.FCLEAR takes 2 keys"break end if#b<1 then c="ERR wrong number of arguments for 'EMQ.FCLEAR' command"break end if b[1]~="done"and b[1]~="bad"then c="ERR EMQ.FCLEAR bad argument mode"break end if#b>1001 then c="ERR EMQ.FCLEAR bad argument signals"break end local d=a[2]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."flow:outbox"then c="ERR EMQ.FCLEAR keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=a[2].."flow:outbox:bad"local f=b[1]=="bad"local g=#b local h=0 if f then d("LLEN",e)end for i=1,g-1 do if d("LREM",a[1],1,b[i+1])==1 then h=h+1 if f then d("RPUSH",e,b[i+1])end end end if f then d("LTRIM",e,-1000,-1)end return h end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
