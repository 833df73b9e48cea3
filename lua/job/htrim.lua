--!df flags=allow-undeclared-keys
-- EMQ.HTRIM. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={n=nil,n=nil,n=nil,n=nil,
function(a,b)if#a~=2 then return redis.error_reply("ERR EMQ.HTRIM takes 2 keys")elseif#b>1000 then return redis.error_reply("ERR EMQ.HTRIM bad argument ids")else local c=a[1]if string.find(c,"^emq:{[^{}%z]*}:$")==nil or a[2]~=c.."completed"then return redis.error_reply("ERR EMQ.HTRIM keys do not match the wire-4 layout")end end a=a[1]local c={nil,nil,nil,nil}for d,e in ipairs(b)do local f=S("ZSCORE",a.."gindex:history",e)if f and S("ZSCORE",a.."completed",e)==f then c[#c+1]=e end end local d={[1]=c,[2]=(
function(a,b)local c={nil,nil,nil,nil}for d,e in ipairs(b)do local f=S("HMGET",a.."job:"..e,"dedup","alias","pointer")if f[1]then s[3](a,c,f[2],e);s[3](a,c,f[3],e)end end return c end)(a,c)}local e=S("ZCARD",a.."completed")S("ZCARD",a.."expiry");s[2](a.."gindex:history",b);(
function(a,b,c)if#c[1]==0 then return end;s[2](a..b,c[1])if b=="dead"then s[2](a.."gindex:cancelled",c[1])end;s[2](a.."expiry",c[1])local d={nil,nil,nil,nil}for e,f in ipairs(c[1])do local g=a.."job:"..f d[#d+1]=b=="dead"and (
function(a,b)if not b or not (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end)(b,1,9007199254740991)then return 0 end S("ZCARD",a.."tokens")return math.min(tonumber(b),134217727)end)(a,S("HGET",g,"attempts"))or 0;(
function(a,b,c)if S("DEL",a,b,a..":logs",a..":lock",a..":dependencies",a..":processed",a..":failed",a..":unsuccessful",a..":children",a..":parents")>1 and c then S("DEL",a..":steps",a..":sent",a..":states")end end)(g,g,true)end;(
function(a,b,c)a=a.."tokens"local d=0 for e=1,#b do if c[e]>0 then S("ZADD",a,math.floor((T or (
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end)())/60000)*134217728+c[e],b[e])d=d+1 end end if d==0 then return end b=S("ZCARD",a)-10000 if b>0 then S("ZREMRANGEBYRANK",a,0,b-1)end S("PEXPIRE",a,86400000)end)(a,c[1],d);(
function(a,b)local c=#b if c>0 and c<=400 then return S(a,unpack(b))end local d=0 if c>0 then for e,f in ipairs(s[4](b))do d=d+S(a,unpack(f))end end return d end)("DEL",c[2])end)(a,"completed",d)return e-S("ZCARD",a.."completed")end,
function(a,b)if#b>400 then for c,d in ipairs(s[4](b))do S("ZREM",a,unpack(d))end elseif#b>0 then S("ZREM",a,unpack(b))end end,
__index=function(s,k)local f if k<=3 then
f=function(a,b,c,d)local e=(
function(a,b,c)if not b or b==""then return""end a=a.."de:"..b return S("GET",a)==c and a or""end)(a,c,d)if e~=""then b[#b+1]=e end end else
f=function(a)local b={nil,nil,nil,nil}local c=#a local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=a[e+1]if#d>=400 or e==c-1 then b[#b+1]=d d={nil,nil,nil,nil}end end return b end end s[k]=f return f end}setmetatable(s,s)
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
