--!df flags=allow-undeclared-keys
-- EMQ.PURGE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat local d if#a<2 then c="ERR EMQ.PURGE takes 2 keys"break end if#b~=0 then c="ERR wrong number of arguments for 'EMQ.PURGE' command"break end local e=a[2]if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=e.."meta"then c="ERR EMQ.PURGE keys do not match the wire-4 layout"break end do local f=2 while f<#a do if(string.find(a[f+1],e,nil,true)or 0)-1~=0 or a[f+1]==e then c="ERR EMQ.PURGE keys do not match the wire-4 layout"d=true break end f=f+1 end if d then break end end c=""until true if c~=""then return redis.error_reply(c)end local d=#a if d>1002 then return redis.error_reply("ERR EMQ.PURGE bad argument keys")end do local e=a[2]if s.call("HEXISTS",e.."meta","paused")==0 then return redis.error_reply("EMQSTATE not paused")end end local e={nil,nil,nil,nil}for f=2,d-1 do e[#e+1]=a[f+1]end return (
function(a,b)local c=#b if c>0 and c<=400 then return s.call(a,unpack(b))end local d={nil,nil,nil,nil}local e=0 for f=0,c-1 do d[#d+1]=b[f+1]if#d>=400 or f==c-1 then e=e+s.call(a,unpack(d))d={nil,nil,nil,nil}end end return e end)("UNLINK",e)end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
