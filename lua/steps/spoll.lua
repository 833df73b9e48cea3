--!df flags=allow-undeclared-keys
-- EMQ.SPOLL. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=a[1]local e=s.call("HMGET",d,"state","cancel","steps")if e[0+1]==false then return-1 end local f=e[2+1]==false and({false,false})or s.call("HMGET",d..":steps","version","sent")local g=s[3](d,(b[2]+0),s[4](f[1+1]))return{s[5](),e[1+1],s[4](f[0+1]),g,s[6](d,b)}end,
function(a,b)if#a~=2 then return"ERR EMQ.SPOLL takes 2 keys"end if#b<2 then return"ERR wrong number of arguments for 'EMQ.SPOLL' command"end if not s[7](b[2],0,9007199254740991)then return"ERR EMQ.SPOLL bad argument seen"end if#b>1002 then return"ERR EMQ.SPOLL bad argument children"end local c=a[2]if not s[8](c)or a[1]~=c.."job:"..b[1]then return"ERR EMQ.SPOLL keys do not match the wire-4 layout"end return""end,
function(a,b,c)local d={nil,nil,nil,nil}for e=math.max(b,c-1000),c-1 do local f="m:"..s[9](e+1)local g=s.call("HGET",a..":steps",f)if g~=false then d[#d+1]=f d[#d+1]=g end end return d end,
function(a)return a~=false and s[7](a,0,9007199254740991)and tonumber(a)or 0 end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a,b)local c={nil,nil,nil,nil}local d=#b for e=2,d-1 do local f=s.call("HGET",a..":processed",b[e+1])local g if f==false then g=s.call("HGET",a..":unsuccessful",b[e+1])else g=f end local h=g if h~=false then c[#c+1]=b[e+1]c[#c+1]=f==false and"failed"or"done"c[#c+1]=h end end return c end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a)return string.format("%.0f",a)end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
