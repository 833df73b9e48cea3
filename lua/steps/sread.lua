--!df flags=allow-undeclared-keys
-- EMQ.SREAD. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)if#a~=2 then return redis.error_reply("ERR EMQ.SREAD takes 2 keys")elseif#b<1 or#b>2 then return redis.error_reply("ERR wrong number of arguments for 'EMQ.SREAD' command")elseif#b>1 and b[2]~="brief"and b[2]~="headers"then return redis.error_reply("ERR EMQ.SREAD bad argument size")else local c=a[2]if string.find(c,"^emq:{[^{}%z]*}:$")==nil or a[1]~=c.."job:"..b[1]then return redis.error_reply("ERR EMQ.SREAD keys do not match the wire-4 layout")end end a=a[1]local c=S("HMGET",a,"state","cancel","steps")if not c[1]then return-1 end local d={nil,nil,nil,nil}if c[3]then local e=#b>1 if e then local f=S("HMGET",a..":steps","w:large","buffered_bytes","writes","w:index")if f[1]or (
function(a,b)return a and (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end)(a,0,9007199254740991)and tonumber(a)or b end)(f[2],0)>=8192 then e=true else local g=f[3]f=f[4]e=(g or"")~=(f or"")if e then f=a..":steps"if S("HLEN",f)>500 then e=true else g=false local h=0 for i,j in ipairs(S("HKEYS",f))do local k=S("HGET",f,j)h=h+#(k or"")if h>262144 then e=true g=true break end end if not g then e=false end end end end end if e then local f=(
function(a,b)local c={nil,nil,nil,nil}for d,e in ipairs((
function(a)local b={nil,nil,nil,nil}local c=#a local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=a[e+1]if#d>=400 or e==c-1 then b[#b+1]=d d={nil,nil,nil,nil}end end return b end)(b))do (
function(a,b,c,d)for e=d+1,#b do local f=c[e]if f then a[#a+1]=b[e]a[#a+1]=f end end end)(c,e,S("HMGET",a,unpack(e)),0)end return c end)(a..":steps",{"w:large","w:index","writes","epoch","cancelled","cancel_at","cancel_seen","was_cancelled","next_from","dying","w:dying","escaped","sent","buffered","buffered_bytes","version","awaits","busy","retry","from","due","w:backoff","w:withdrawn","redelivers","repeats","running"})d={"brief",string.format("%.0f",S("HLEN",a..":steps"))}for g,h in ipairs(f)do d[#d+1]=h end elseif#b>1 and b[2]=="headers"then local f=S("HGETALL",a..":steps")d={nil,nil,nil,nil}a=0 for g=1,#f,2 do b=f[g+1]local h=string.sub(f[g],1,2)if h=="m:"then h=string.find(b,"\0",nil,true)or 0 e=string.sub(b,1,h+((string.find(string.sub(b,h+1,#b),"\0",nil,true)or 0)-1)+1)elseif h~="s:"and h~="i:"then e=b else h=(string.find(b,"\n",nil,true)or 0)-1 e=h<0 and b or string.sub(b,1,h)end a=a+(#b-#e)d[#d+1]=f[g]d[#d+1]=e end d[#d+1]="omitted"d[#d+1]=string.format("%.0f",a)else d=S("HGETALL",a..":steps")end end return{T or (
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end)(),c[2],c[1],d}end}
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
