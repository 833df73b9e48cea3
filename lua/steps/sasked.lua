--!df flags=allow-undeclared-keys
-- EMQ.SASKED. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=2 then c="ERR EMQ.SASKED takes 2 keys"elseif#b~=2 then c="ERR wrong number of arguments for 'EMQ.SASKED' command"else local d=b[1]if not(#d>=1 and#d<=256)or string.find(d,"[{}%z]")then c="ERR EMQ.SASKED bad argument receipt"elseif (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end)(b[2],0,2147483648)then d=a[1]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[2]~=d.."pending"then c="ERR EMQ.SASKED keys do not match the wire-4 layout"else c=""end else c="ERR EMQ.SASKED bad argument wait_ms"end end if c~=""then return redis.error_reply(c)end a=a[1]local d=S("GET",a.."de:"..b[1])if not d then return{"","kexpired"}end if string.sub(d,1,1)~="J"and string.sub(d,1,1)~="t"then return{"",d}end c=b[1]local e=string.sub(d,1,1)=="t"local f=e and string.sub(d,2)or string.sub(d,1,14)local g if s[2](a,f)then g=f elseif e or#d<=14 then g=""else local h=string.sub(d,15)e=h and S("GET",a.."de:"..h)e=e and s[2](a,e)and e or""g=(
function(a,b,c,d)local e=0 while b~=""and e<100 do local f=a.."job:"..b local g=S("HMGET",f,"steps","next")local h=not g[1]and-1 or (
function(a,b)local c=S("ZSCORE",a..":sent",b)if c then return math.floor(tonumber(c)*1+0.5)else return-1 end end)(f,c)if h~=-1 then return h~=0 end f=g[2]and S("HEXISTS",f,"first_payload")==1 if f then g=g[2]f=g or""end b=f or""e=e+1 end return d~=""and S("EXISTS",a.."de:"..d)==1 end)(a,e,c,"")and e or""end if g==""then if string.sub(d,1,1)=="t"then return{"","kunanswered"}else return{"","kunread"}end end c=b[1]b=b[2]+0 if b~=0 and not(S("PTTL",a.."de:"..c)>=b)then S("DEL",a.."de:"..c)S("SET",a.."de:"..c,d,"PXAT",math.min((T or (
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end)())+b,9007199254740991))end return{g,""}end,
function(a,b)if (
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end for b=1,11 do local c=string.byte(a,b+3)local d=string.byte("AzL8n0Y58m7",b)if c~=d then return c<d end end return true end)(b)then local c=S("HGET",a.."job:"..b,"state")return c and c~="dead"and c~="completed"else return false end end}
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
