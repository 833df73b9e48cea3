--!df flags=allow-undeclared-keys
-- EMQ.DUE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=3 then c="ERR EMQ.DUE takes 3 keys"break end if#b~=3 then c="ERR wrong number of arguments for 'EMQ.DUE' command"break end if not s[2](b[1],0,100000)then c="ERR EMQ.DUE bad argument cron_offset"break end if not s[2](b[2],0,100000)then c="ERR EMQ.DUE bad argument repeat_offset"break end if not s[2](b[3],0,1000)then c="ERR EMQ.DUE bad argument limit"break end local d=a[3]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."repeat"or a[2]~=d.."cron"then c="ERR EMQ.DUE keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d={nil,nil,nil,nil}local e=b[3]+0;s[3](d,a[3],"cron",b[1]+0,e);s[3](d,a[3],"repeat",b[2]+0,e)local f=math.min(s[4](a[1]),s[4](a[2]))return{s.instant or s[5](),f==9007199254740991 and-1 or f,d}end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end,
function(a,b,c,d,e)if e==0 then return end local f=s.call local g=b..c local h=f("ZRANGEBYSCORE",g,"-inf",s.instant or s[5](),"LIMIT",d,e)for i,j in ipairs(h)do local k=f("ZSCORE",g,j)local l=b..c..":"..j local m=f("HMGET",l,"every_ms","rev","rule","policy","limit","until","fired")local n=#a a[n+1]=c a[n+2]=j a[n+3]=k==false and""or k for o,p in ipairs(m)do a[#a+1]=p==false and""or p end end end,
function(a)local b=s.call local c do local d=s.instant or s[5]()c=b("ZRANGEBYSCORE",a,"("..string.format("%.0f",d),"+inf","LIMIT",0,1)end if#c==0 then return 9007199254740991 end local d=b("ZSCORE",a,c[1])return d~=false and s[2](d,0,9007199254740991)and tonumber(d)or 9007199254740991 end,
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
