--!df flags=allow-undeclared-keys
-- EMQ.LANECOUNTS. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat local d if#a~=2 then c="ERR EMQ.LANECOUNTS takes 2 keys"break end if#b>1000 then c="ERR EMQ.LANECOUNTS bad argument group"break end do local e=0 while e<#b do do local f=b[e+1]if not(#f>=1 and#f<=256 and not string.find(f,"[{}%z]"))then c="ERR EMQ.LANECOUNTS bad argument group"d=true break end end e=e+1 end if d then break end end local e=a[2]if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=e.."ring"then c="ERR EMQ.LANECOUNTS keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=a[2]local f={nil,nil,nil,nil}for g,h in ipairs(b)do local i=d("HGET",e.."gweight",h)f[#f+1]=d("ZCARD",e.."g:"..h..":pending")do local j=#f+1 local k=d("HGET",e.."gactive",h)f[j]=k==false and 0 or tonumber(k)end do local j=#f+1 local k=d("HGET",e.."glimit",h)f[j]=k==false and 0 or tonumber(k)end f[#f+1]=i==false and 1 or tonumber(i)f[#f+1]=d("SISMEMBER",e.."paused",h)f[#f+1]=(
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end)(e,h)and 1 or 0 local j=(
function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end)(e,h)f[#f+1]=j==0 and 0 or math.max(1,j-(s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)()))end return f end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
