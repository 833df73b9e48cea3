--!df flags=allow-undeclared-keys
-- EMQ.OWATCH. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=2 then c="ERR EMQ.OWATCH takes 2 keys"elseif#b<4 or#b>5 then c="ERR wrong number of arguments for 'EMQ.OWATCH' command"elseif not s[2](b[3],0,9007199254740991)then c="ERR EMQ.OWATCH bad argument from"elseif not s[2](b[4],1,1000)then c="ERR EMQ.OWATCH bad argument count"elseif#b>4 and not s[2](b[5],0,9007199254740991)then c="ERR EMQ.OWATCH bad argument seen"else local d=a[2]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."job:"..b[1]then c="ERR EMQ.OWATCH keys do not match the wire-4 layout"else c=""end end if c~=""then return redis.error_reply(c)end a=a[1]local d=S("HMGET",a,"state","watch","output","wait","steps","progress","result","last_error")c=d[1]local e=c and c~="completed"and c~="dead"local f=(not c or d[3])and S("HGET",a..":watch","generation")local g if f then g=S("LLEN",a..":output")else g=0 end local h=f==b[2]and b[3]+0<=g and b[3]+0 or 0 local i=h<g and S("LRANGE",a..":output",h,h+(b[4]+0)-1)or{nil,nil,nil,nil}local j=(
function(a,b)return a and s[2](a,0,9007199254740991)and tonumber(a)or b end)(d[2],0)b=#b>4 and b[5]+0 or-1 local k=h+#i>=g b=b<0 or k and(b~=j or not e)local l=b and d[5]and S("HGETALL",a..":steps")or{nil,nil,nil,nil}local m=d[1]local n if m=="completed"then n=not d[7]and"c"or"r"..d[7]elseif m=="dead"then m=d[8]n="k"..(m or"")elseif m then n=""else local o=S("HGET",a..":watch","end")m=not o if m then local p=S("GET",a..":result")m=p or""end n=m or o end if e and not d[2]then e=d[4]S("HDEL",a,"watch")S("HSET",a,"watch","0")if not e then S("HSET",a,"wait","0")end S("HSET",a,"waiters","1000000000")end a=k and n or string.sub(n,1,1)if b then e=d[6]else e=false end local o={nil,nil,nil,nil}for p=1,#l,2 do b=l[p]d=l[p+1]local q=string.sub(b,1,2)if(q=="s:"or q=="i:")and d~=""then k=(string.find(d,"\n",nil,true)or 0)-1 d=k<0 and d or string.sub(d,1,k)o[#o+1]=b.."\0"..d end end return{c or"absent",a,j,e,o,f or"",h,g,i}end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end}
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
