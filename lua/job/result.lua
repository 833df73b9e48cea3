--!df flags=allow-undeclared-keys
-- EMQ.RESULT. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=d("HMGET",a[1],"state","wait","result","last_error","waiters")local f=e[0+1]if f==false then local g=d("GET",a[2].."job:"..b[1]..":result")return{"absent",g==false and""or g}end if f=="completed"then return{f,e[2+1]==false and"c"or"r"..e[2+1]}end if f=="dead"then return{f,"k"..(e[3+1]==false and""or e[3+1])}end local h=(b[2]+0)if h>0 then d("HDEL",a[1],"wait")if#b>2 then s[3](a[1],e[1+1],e[4+1],h)else d("HSET",a[1],"wait",s[4](e[1+1],h))end end return{f,""}end,
function(a,b)if#a~=2 then return"ERR EMQ.RESULT takes 2 keys"end if#b<2 or#b>3 then return"ERR wrong number of arguments for 'EMQ.RESULT' command"end if not s[5](b[2],0,2147483648)then return"ERR EMQ.RESULT bad argument wait_ms"end if#b>2 and b[3]~="join"then return"ERR EMQ.RESULT bad argument join"end local c=a[2]if not s[6](c)or a[1]~=c.."job:"..b[1]then return"ERR EMQ.RESULT keys do not match the wire-4 layout"end return""end,
function(a,b,c,d)local e=c~=false and s[5](c,1,9007199254740991-1)and tonumber(c)or 0 s.call("HSET",a,"wait",s[4](b,d),"waiters",e+1)end,
function(a,b)local c=s[7]()local d=b>0 and math.min(c+b,9007199254740991)or 0 if a==false or not s[5](a,0,9007199254740991)then return d end local e=tonumber(a)return e>c and math.max(e,d)or d end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
