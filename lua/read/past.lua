--!df flags=allow-undeclared-keys
-- EMQ.PAST. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)if#a~=2 then return redis.error_reply("ERR EMQ.PAST takes 2 keys")elseif#b<1 then return redis.error_reply("ERR wrong number of arguments for 'EMQ.PAST' command")elseif b[1]~="status"and b[1]~="after"and b[1]~="before"and b[1]~="find"then return redis.error_reply("ERR EMQ.PAST bad argument what")else local c=a[1]if string.find(c,"^emq:{[^{}%z]*}:$")==nil or a[2]~=c.."pending"then return redis.error_reply("ERR EMQ.PAST keys do not match the wire-4 layout")end end a=a[1]local c=b[1]if c=="after"or c=="before"then local d=b[2]+0 local e=c=="after"local f=s[2](a,e and d+1 or d)local g={nil,nil,nil,nil}d=e and f or math.max(0,f-250)f=e and f+250 or f if f==0 then return g end local h=S("LRANGE",a.."past:list",3*d,3*f-1)d=#h f=0 local i=0 while i<d and f<2097152 do local j=e and i or d-3-i g[#g+1]=s[3](a,h[j+1],h[j+3])j=h[j+3]local k=string.sub(j,(string.find(j," ",nil,true)or 0)+1,#j)local l=string.sub(k,(string.find(k," ",nil,true)or 0)+1,#k)f=f+tonumber(string.sub(l,1,(string.find(l," ",nil,true)or 0)-1))i=i+3 end return g end if c=="find"then if S("EXISTS",a.."job:"..b[2])==1 then c=1 else c=0 end local d=b[2]b=b[3]+0 local e={nil,nil,nil,nil}local f=S("HGET",a.."past:newest",d)if f then local g if b==1 then g={3*s[2](a,tonumber(f))}else g=S("LPOS",a.."past:list",d,"RANK",-1,"COUNT",b)end for h,i in ipairs(g)do b=3*math.floor(i/3)local j=S("LRANGE",a.."past:list",b,b+2)e[#e+1]=s[3](a,j[1],j[3])end return{c,e}else return{c,e}end end b=S("LLEN",a.."past:list")/3 local d=S("LINDEX",a.."past:list",2)return{T or (
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end)(),(
function(a)local b=(
function(a,b)local c=redis.pcall("HGET",a,b)return type(c)=="string"and c or""end)(a.."meta","history")return b==""and 0 or (
function(a,b)return a and (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end)(a,0,9007199254740991)and tonumber(a)or b end)(b,0)end)(a),b,d,S("HGETALL",a.."past:state")}end,
function(a,b)local c=0 local d if b<=1 then d=0 else d=S("LLEN",a.."past:list")/3 end while c<d do local e=math.floor((c+d)/2)local f=S("LINDEX",a.."past:list",3*e+2)if f and tonumber(string.sub(f,1,(string.find(f," ",nil,true)or 0)-1))<b then c=e+1 else d=e end end return c end,
function(a,b,c)a=a.."past:job:"..string.sub(c,1,(string.find(c," ",nil,true)or 0)-1)local d={b,c,{"","hash",s[4](a,"hash")}}b=#c-1 if string.sub(c,b+1,b+1)~="+"then return d end for e,f in ipairs({"logs","lock","dependencies","processed","failed","unsuccessful","children","parents","steps","sent","states"})do b=redis.call("TYPE",a..":"..f).ok if b~="none"then d[#d+1]={f,b,s[4](a..":"..f,b)}end end return d end,
function(a,b)if b=="hash"then return S("HGETALL",a)end if b=="list"then return S("LRANGE",a,0,-1)end if b=="zset"then return S("ZRANGE",a,0,-1,"WITHSCORES")end local c=S("GET",a)return not c and{nil,nil,nil,nil}or{c}end}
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
