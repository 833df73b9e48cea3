--!df flags=allow-undeclared-keys
-- EMQ.FCLEAR. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=2 then c="ERR EMQ.FCLEAR takes 2 keys"elseif#b<1 then c="ERR wrong number of arguments for 'EMQ.FCLEAR' command"elseif b[1]~="done"and b[1]~="bad"then c="ERR EMQ.FCLEAR bad argument mode"elseif#b>1001 then c="ERR EMQ.FCLEAR bad argument signals"else local d=a[2]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."flow:outbox"then c="ERR EMQ.FCLEAR keys do not match the wire-4 layout"else c=""end end if c~=""then return redis.error_reply(c)end a=a[2]c=b[1]=="bad"local d=#b local e=0 if c then S("LLEN",a.."flow:outbox:bad")end for f=2,d do if S("LREM",a.."flow:outbox",1,b[f])==1 then e=e+1 if c then S("RPUSH",a.."flow:outbox:bad",b[f])end end end if c then S("LTRIM",a.."flow:outbox:bad",-1000,-1)end return e end}
local v=redis.REDIS_VERSION_NUM or 0
if v>=0x70100 and v<=0x70204 and(redis.VALKEY_VERSION_NUM or 0)<0x80000 then S=function(...)local a={...}
for i=2,#a do if type(a[i])=="number"then a[i]=string.format("%.17g",a[i])end end return redis.call(unpack(a))end end
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
S=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
