--!df flags=allow-undeclared-keys
-- EMQ.EXTENDM. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.EXTENDM takes 2 keys"break end if#b<1 then c="ERR wrong number of arguments for 'EMQ.EXTENDM' command"break end if not s[2](b[1],1,2147483648)then c="ERR EMQ.EXTENDM bad argument lease_ms"break end local d=(
function(a,b)local c=#a if c-b>1000*2 then return"id"end local d=b while d<c do if d+1>=c or not s[2](a[d+2],0,9007199254740991)then return"token"end d=d+2 end return""end)(b,1)if d~=""then c="ERR EMQ.EXTENDM bad argument "..d break end local e=a[2]if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=e.."active"then c="ERR EMQ.EXTENDM keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e={nil,nil,nil,nil}local f={nil,nil,nil,nil}local g={nil,nil,nil,nil}local h=#b for i=1,h-1,2 do local j=b[i+1]local k=d("HMGET",a[2].."job:"..j,"attempts","cancel")do local l=k[1]local m=b[i+2]if not(m~="0"and l==m)or d("ZSCORE",a[1],j)==false then e[#e+1]=j else g[#g+1]=j if k[2]~=false then f[#f+1]=j end end end end;(
function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end)(a[1],g)do local i=a[1]local j=b[1]+0 do (
function(a,b,c)if#c==1 then return s.call("ZADD",a,b,c[1])end local d={nil,nil,nil,nil}local e=0 local f=0 do local g=#c-1 while g>=0 do d[e+1]=b d[e+2]=c[g+1]e=e+2 if e>=400 or g==0 then f=f+s.call("ZADD",a,unpack(d))d={nil,nil,nil,nil}e=0 end g=g-1 end end return f end)(i,(s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)())+j,g)end end return{e,f}end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
