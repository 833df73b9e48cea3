--!df flags=allow-undeclared-keys
-- EMQ.EXTENDM. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e={nil,nil,nil,nil}local f={nil,nil,nil,nil}local g={nil,nil,nil,nil}local h=#b for i=1,h-1,2 do local j=b[i+1]local k=d("HMGET",a[2].."job:"..j,"attempts","cancel")if not s[3](k[1],b[i+2])or d("ZSCORE",a[1],j)==false then e[#e+1]=j else g[#g+1]=j if k[2]~=false then f[#f+1]=j end end end s[4](a[1],g)s[5](a[1],g,(b[1]+0))return{e,f}end,
function(a,b)if#a~=2 then return"ERR EMQ.EXTENDM takes 2 keys"end if#b<1 then return"ERR wrong number of arguments for 'EMQ.EXTENDM' command"end if not s[6](b[1],1,2147483648)then return"ERR EMQ.EXTENDM bad argument lease_ms"end local c=s[7](b,1)if c~=""then return"ERR EMQ.EXTENDM bad argument "..c end local d=a[2]if not s[8](d)or a[1]~=d.."active"then return"ERR EMQ.EXTENDM keys do not match the wire-4 layout"end return""end,
function(a,b)return b~="0"and a==b end,
function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end,
function(a,b,c)s[9](a,s[10]()+c,b)end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a,b)local c=#a if c-b>1000*2 then return"id"end local d=b while d<c do if d+1>=c or not s[6](a[d+2],0,9007199254740991)then return"token"end d=d+2 end return""end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a,b,c)if#c==1 then return s.call("ZADD",a,b,c[1])end local d={nil,nil,nil,nil}local e=0 local f=0 do local g=#c-1 while g>=0 do d[e+1]=b d[e+2]=c[g+1]e=e+2 if e>=400 or g==0 then f=f+s.call("ZADD",a,unpack(d))d={nil,nil,nil,nil}e=0 end g=g-1 end end return f end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
