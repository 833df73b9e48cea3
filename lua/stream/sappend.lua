--!df flags=allow-undeclared-keys
-- EMQ.SAPPEND. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call("XREVRANGE",a[1],"+","-","COUNT",1)local e=#d==0 and"0-0"or d[1][1]local f=(string.find(e,"-",nil,true)or 0)-1 local g=s[3](e,0,f)local h=s[3](e,f+1,#e)local i=s[4](g,0,3903090455551-1)and tonumber(g)or 0 local j=s[4](h,0,4194304)and tonumber(h)or 4194304 local k={nil,nil,nil,nil}local l=1 while l<#b do local m=(b[l+1+1]+0)local n=(b[l+2+1]+0)local o=b[l+1]if m>i or m==i and n>j then i=m j=n else j=j+1 if j>=4194304 then i=i+1 j=0 end o=s[11](i,j)end local p={"id",o}local q=l+4+2*(b[l+3+1]+0)for r=l+4,q-1 do p[#p+1]=b[r+1]end s.call("XADD",a[1],s[5](i).."-"..s[5](j),unpack(p))k[#k+1]=o l=q end return k end,
function(a,b)if#a~=2 then return"ERR EMQ.SAPPEND takes 2 keys"end if#b<1 then return"ERR wrong number of arguments for 'EMQ.SAPPEND' command"end if not s[6](b[1])then return"ERR EMQ.SAPPEND bad argument name"end local c=s[7](b,1)if c~=""then return"ERR EMQ.SAPPEND bad argument "..c end local d=a[2]if not s[8](d)or a[1]~=d.."stream:"..b[1]then return"ERR EMQ.SAPPEND keys do not match the wire-4 layout"end return""end,
function(a,b,c)local d=""for e=b,c-1 do d=d..s[9](a,e)end return d end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.format("%.0f",a)end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a,b)local c=b local d=0 while c<#a do d=d+1 if d>1000 or c+4>#a then return"record"end if not s[10](a[c+1])or string.sub(a[c+1],1,3)~="EVT"then return"id"end if not s[4](a[c+1+1],1704067200000,3903090455551)then return"ms"end if not s[4](a[c+2+1],0,4194304-1)then return"tail"end if not s[4](a[c+3+1],0,1000)then return"count"end c=c+(4+2*(a[c+3+1]+0))end return c>#a and"count"or""end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a,b)return string.sub(a,b+1,b+1)end,
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end local b="AzL8n0Y58m7"for c=1,11 do local d,e=string.byte(a,c+3),string.byte(b,c)if d~=e then return d<e end end return true end}
setmetatable(s,{__index=function(_,k)local f
f=function(a,b)local c=a-1704067200000 local d=b local e=""for f=0,11-1 do local g=math.floor(c/62)local h=(c-g*62)*4194304+d c=g d=math.floor(h/62)e=s[9]("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz",h-d*62)..e end return"EVT"..e end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
