--!df flags=allow-undeclared-keys
-- EMQ.LANES. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={n=nil,n=nil,n=nil,n=nil,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.LANES takes 2 keys"break end if#b~=2 then c="ERR wrong number of arguments for 'EMQ.LANES' command"break end if b[1]~=""then local d=b[1]if not(#d>=1 and#d<=256)or string.find(d,"[{}%z]")then c="ERR EMQ.LANES bad argument cursor"break end end if not (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end)(b[2],1,1000)then c="ERR EMQ.LANES bad argument n"break end local d=a[2]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."ring"then c="ERR EMQ.LANES keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end a=a[2]local d=S("LLEN",a.."ring")local e={[1]=d,[2]=d+S("ZCOUNT",a.."rest","-inf","-1")}c=e[2]if b[1]==""then d=0 else local f=b[1]local g repeat local h=S("ZSCORE",a.."rest",f)if h and string.sub(h,1,1)=="-"then local i=S("ZRANK",a.."rest",f)if i then g=e[1]+i break end end local i=S("LPOS",a.."ring",f,"COUNT",1)g=#i==0 and-1 or i[1]until true d=g+1 end if d==0 and b[1]~=""then return{nil,nil,nil,nil}end b=d+math.min(b[2]+0,c)local f={c}for g,h in ipairs(s[2](a,e,d,b<c and b or c))do f[#f+1]=h end for g,h in ipairs(s[2](a,e,0,b-c))do f[#f+1]=h end return f end,
__index=function(s,k)local f
f=function(a,b,c,d)b=b[1]local e={nil,nil,nil,nil}if c<(d<b and d or b)then for f,g in ipairs(S("LRANGE",a.."ring",c,d-1))do e[#e+1]=g end end if d>(c>b and c or b)then for f,g in ipairs(S("ZRANGE",a.."rest",math.max(0,c-b),d-b-1))do e[#e+1]=g end end return e end s[k]=f return f end}setmetatable(s,s)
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
