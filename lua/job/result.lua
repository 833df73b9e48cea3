--!df flags=allow-undeclared-keys
-- EMQ.RESULT. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=2 then c="ERR EMQ.RESULT takes 2 keys"elseif#b<2 or#b>3 then c="ERR wrong number of arguments for 'EMQ.RESULT' command"elseif not s[2](b[2],0,2147483648)then c="ERR EMQ.RESULT bad argument wait_ms"elseif#b>2 and b[3]~="join"then c="ERR EMQ.RESULT bad argument join"else local d=a[2]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."job:"..b[1]then c="ERR EMQ.RESULT keys do not match the wire-4 layout"else c=""end end if c~=""then return redis.error_reply(c)end local d=S("HMGET",a[1],"state","wait","result","waiters")c=d[1]if not c then local e=S("GET",a[1]..":result")return{"absent",e or""}end if c=="completed"then return{c,not d[3]and"c"or"r"..d[3]}end if c=="dead"then local e=S("HMGET",a[1],"last_error","death_cause","finished_at")local f=e[1]f=f or""local g=e[2]g=g or""e=e[3]e=e or""local h=string.sub(g,11)return{c,"k"..((h=="failed "..e or h=="crashed "..e)and (
function(a)return string.sub(a,1,7)=="\0cause:"and string.sub(a,1,10)or""end)(g)..f or f)}end local e=b[2]+0 if e>0 then S("HDEL",a[1],"wait")if#b>2 then a=a[1]b=d[2]d=d[4]d=d and s[2](d,1,9007199254740991-1)and tonumber(d)or 0 S("HSET",a,"wait",s[3](b,e),"waiters",d+1)else S("HSET",a[1],"wait",s[3](d[2],e))end end return{c,""}end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end,
function(a,b)local c=T or (
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end)()b=b>0 and math.min(c+b,9007199254740991)or 0 if not a or not s[2](a,0,9007199254740991)then return b end local d=tonumber(a)return d>c and(d>b and d or b)or b end}
local v=redis.REDIS_VERSION_NUM or 0
if v>=0x70100 and v<=0x70204 and(redis.VALKEY_VERSION_NUM or 0)<0x80000 then S=function(...)local a={...}
for i=2,#a do if type(a[i])=="number"then a[i]=string.format("%.17g",a[i])end end return redis.call(unpack(a))end end
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
S=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
