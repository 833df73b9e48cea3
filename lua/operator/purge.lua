--!df flags=allow-undeclared-keys
-- EMQ.PURGE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=#a if d>1000+2 then return redis.error_reply("ERR EMQ.PURGE bad argument keys")end if s[3](a[2])then return redis.error_reply("EMQSTATE not paused")end local e={nil,nil,nil,nil}for f=2,d-1 do e[#e+1]=a[f+1]end return s[4]("UNLINK",e)end,
function(a,b)if#a<2 then return"ERR EMQ.PURGE takes 2 keys"end if#b~=0 then return"ERR wrong number of arguments for 'EMQ.PURGE' command"end local c=a[2]if not s[5](c)or a[1]~=c.."meta"then return"ERR EMQ.PURGE keys do not match the wire-4 layout"end do local d=2 while d<#a do if(string.find(a[d+1],c,nil,true)or 0)-1~=0 or a[d+1]==c then return"ERR EMQ.PURGE keys do not match the wire-4 layout"end d=d+1 end end return""end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a,b)local c=#b if c>0 and c<=400 then return s.call(a,unpack(b))end local d={nil,nil,nil,nil}local e=0 for f=0,c-1 do d[#d+1]=b[f+1]if#d>=400 or f==c-1 then e=e+s.call(a,unpack(d))d={nil,nil,nil,nil}end end return e end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
