--!df flags=allow-undeclared-keys
-- EMQ.SPOLL. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s.call local d repeat if#a~=2 then d="ERR EMQ.SPOLL takes 2 keys"break end if#b<2 then d="ERR wrong number of arguments for 'EMQ.SPOLL' command"break end if not s[2](b[2],0,9007199254740991)then d="ERR EMQ.SPOLL bad argument seen"break end if#b>1002 then d="ERR EMQ.SPOLL bad argument children"break end local e=a[2]if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=e.."job:"..b[1]then d="ERR EMQ.SPOLL keys do not match the wire-4 layout"break end d=""until true if d~=""then return redis.error_reply(d)end local e=a[1]local f=c("HMGET",e,"state","cancel","steps")if f[1]==false then return-1 end local g=f[3]==false and{false,false}or c("HMGET",e..":steps","version","sent")local h do local i=b[2]+0 local j=s[3](g[2])do local k={nil,nil,nil,nil}for l=math.max(i,j-1000),j-1 do local m do local n=l+1 m="m:"..string.format("%.0f",n)end local n=c("HGET",e..":steps",m)if n~=false then k[#k+1]=m k[#k+1]=n end end h=k end end do local i=s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)()local j=f[2]local k=s[3](g[1])local l do local m={nil,nil,nil,nil}local n=#b for o=2,n-1 do local p=c("HGET",e..":processed",b[o+1])local q if p==false then q=c("HGET",e..":unsuccessful",b[o+1])else q=p end local r=q if r~=false then m[#m+1]=b[o+1]m[#m+1]=p==false and"failed"or"done"m[#m+1]=r end end l=m end return{i,j,k,h,l}end end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end,
function(a)return a~=false and s[2](a,0,9007199254740991)and tonumber(a)or 0 end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
