--!df flags=allow-undeclared-keys
-- EMQ.RESULT. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.RESULT takes 2 keys"break end if#b<2 or#b>3 then c="ERR wrong number of arguments for 'EMQ.RESULT' command"break end if not s[2](b[2],0,2147483648)then c="ERR EMQ.RESULT bad argument wait_ms"break end if#b>2 and b[3]~="join"then c="ERR EMQ.RESULT bad argument join"break end local d=a[2]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."job:"..b[1]then c="ERR EMQ.RESULT keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=d("HMGET",a[1],"state","wait","result","last_error","waiters")local f=e[1]if f==false then local g=d("GET",a[2].."job:"..b[1]..":result")return{"absent",g==false and""or g}end if f=="completed"then return{f,e[3]==false and"c"or"r"..e[3]}end if f=="dead"then return{f,"k"..(e[4]==false and""or e[4])}end local g=b[2]+0 if g>0 then d("HDEL",a[1],"wait")if#b>2 then (
function(a,b,c,d)local e=c~=false and s[2](c,1,9007199254740991-1)and tonumber(c)or 0 s.call("HSET",a,"wait",s[3](b,d),"waiters",e+1)end)(a[1],e[2],e[5],g)else d("HSET",a[1],"wait",s[3](e[2],g))end end return{f,""}end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end,
function(a,b)local c=s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)()local d=b>0 and math.min(c+b,9007199254740991)or 0 if a==false or not s[2](a,0,9007199254740991)then return d end local e=tonumber(a)return e>c and(e>d and e or d)or d end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
