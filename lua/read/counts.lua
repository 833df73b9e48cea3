--!df flags=allow-undeclared-keys
-- EMQ.COUNTS. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d={nil,nil,nil,nil}local e=#a for f=1,e-1 do d[#d+1]=s.call("ZCARD",a[f+1])end for g,h in ipairs(b)do if h=="lanes"then d[#d+1]=s[3](a[1])else d[#d+1]=s[4](s.call("HGET",a[1].."metrics:"..h,"count"))end end return d end,
function(a,b)if#a<2 then return"ERR EMQ.COUNTS takes 2 keys"end do local c=0 while c<#b do if b[c+1]~="completed"and b[c+1]~="failed"and b[c+1]~="lanes"then return"ERR EMQ.COUNTS bad argument counter"end c=c+1 end end local d=a[1]if not s[5](d)or a[2]~=d.."pending"then return"ERR EMQ.COUNTS keys do not match the wire-4 layout"end do local c=2 while c<#a do if a[c+1]~=d.."active"and a[c+1]~=d.."schedule"and a[c+1]~=d.."awaiting"and a[c+1]~=d.."dead"and a[c+1]~=d.."completed"then return"ERR EMQ.COUNTS keys do not match the wire-4 layout"end c=c+1 end end return""end,
function(a)local b=s.call local c=a.."ring"local d=a.."paused"local e=a.."glimit"local f=a.."rest"local g=b("LLEN",c)+b("SCARD",d)+b("HLEN",e)+b("ZCARD",f)if g>1000 then return-1 end local h={nil,nil,nil,nil}local i=0 for j,k in ipairs({b("LRANGE",c,0,-1),b("SMEMBERS",d),b("HKEYS",e),b("ZRANGE",f,0,-1)})do for j,l in ipairs(k)do local m=s[6](a,l)if h[m]~=true then h[m]=true i=i+b("ZCARD",m)end end end return i end,
function(a)return a==false and 0 or tonumber(a)end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a,b)return a.."g:"..b..":pending"end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
