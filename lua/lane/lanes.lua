--!df flags=allow-undeclared-keys
-- EMQ.LANES. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=a[1]local f=(b[2]+0)local g=d("LLEN",e)local h=-1 if b[1]~=""then local i=d("LPOS",e,b[1],"COUNT",1)if#i==0 then return{nil,nil,nil,nil}end h=i[1]end local j=math.min(f,g)local k={g}if j==0 then return k end for l,m in ipairs(d("LRANGE",e,h+1,math.min(h+j,g-1)))do k[#k+1]=m end local n=j+1-#k if n>0 then for l,m in ipairs(d("LRANGE",e,0,n-1))do k[#k+1]=m end end return k end,
function(a,b)if#a~=2 then return"ERR EMQ.LANES takes 2 keys"end if#b~=2 then return"ERR wrong number of arguments for 'EMQ.LANES' command"end if b[1]~=""and not s[3](b[1])then return"ERR EMQ.LANES bad argument cursor"end if not s[4](b[2],1,1000)then return"ERR EMQ.LANES bad argument n"end local c=a[2]if not s[5](c)or a[1]~=c.."ring"then return"ERR EMQ.LANES keys do not match the wire-4 layout"end return""end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
