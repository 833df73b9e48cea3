--!df flags=allow-undeclared-keys
-- EMQ.RESCHEDULE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=a[3]local f=b[1]local g=d("HMGET",a[1],"state","expires","due","follow_at","attempts","steps")local h=g[0+1]local i=g[1+1]if h==false then return-1 end local j=(b[3]+0)local k=b[2]=="in"and s[3](j)or j local l=#b>3 if l and h=="pending"and g[2+1]~=false then return s[4](e,f,g,"due",k)end local m=d("ZSCORE",a[2],f)if h~="scheduled"or m==false then return redis.error_reply("EMQSTATE not scheduled")end if l and s[5](e,f)then return s[4](e,f,g,"follow_at",k)end if i~=false then d("ZCARD",e.."ttl")end d("ZREM",a[2],f)local n=s[6](g[5+1],g[4+1])if n then s[12](a[1],k)end d("ZADD",a[2],n and math.min(k,tonumber(m))or k,f)if i~=false then s[13](e,f,i,k-tonumber(m))end s[7](e,f)return 1 end,
function(a,b)if#a~=3 then return"ERR EMQ.RESCHEDULE takes 3 keys"end if#b<3 or#b>4 then return"ERR wrong number of arguments for 'EMQ.RESCHEDULE' command"end if b[2]~="in"and b[2]~="at"then return"ERR EMQ.RESCHEDULE bad argument mode"end if not s[8](b[3],0,9007199254740991)then return"ERR EMQ.RESCHEDULE bad argument ms"end if#b>3 and b[4]~="keep"then return"ERR EMQ.RESCHEDULE bad argument turn"end local c=a[3]if not s[9](c)or a[1]~=c.."job:"..b[1]or a[2]~=c.."schedule"then return"ERR EMQ.RESCHEDULE keys do not match the wire-4 layout"end return""end,
function(a)return math.min(s[10]()+a,9007199254740991)end,
function(a,b,c,d,e)local f=c[(d=="due"and 2 or 3)+1]local g=c[1+1]local h=f~=false and s[8](f,0,9007199254740991)and tonumber(f)or s[10]()s.call("ZCARD",a.."ttl")s.call("HDEL",a.."job:"..b,d)s.call("HSET",a.."job:"..b,d,e)if g~=false then s[13](a,b,g,e-h)end return 1 end,
function(a,b)local c=s.call("ZSCORE",a.."schedule",b)return c~=false and s[8](c,9007199254740991,9007199254740991)and s.call("HEXISTS",a.."job:"..b,"follows")==1 end,
function(a,b)return a~=false and a==b end,
function(a,b)local c=s.call("ZRANGE",a.."schedule",0,0)if#c>0 and c[1]==b then s[11](a.."wake")end end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end}
setmetatable(s,{__index=function(_,k)local f if k<=12 then
f=function(a,b)s.call("HDEL",a..":steps","due")s.call("HSET",a..":steps","due",b)end else
f=function(a,b,c,d)if not s[8](c,0,9007199254740991)then return end local e=math.max(0,math.min(tonumber(c)+d,9007199254740991))s.call("ZREM",a.."ttl",b)s.call("HSET",a.."job:"..b,"expires",e)s.call("ZADD",a.."ttl",e,b)end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
