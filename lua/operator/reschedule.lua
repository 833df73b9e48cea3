--!df flags=allow-undeclared-keys
-- EMQ.RESCHEDULE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,instant=false,instant=false,
function(a,b)local c repeat if#a~=3 then c="ERR EMQ.RESCHEDULE takes 3 keys"break end if#b<3 or#b>4 then c="ERR wrong number of arguments for 'EMQ.RESCHEDULE' command"break end if b[2]~="in"and b[2]~="at"then c="ERR EMQ.RESCHEDULE bad argument mode"break end if not s[2](b[3],0,9007199254740991)then c="ERR EMQ.RESCHEDULE bad argument ms"break end if#b>3 and b[4]~="keep"then c="ERR EMQ.RESCHEDULE bad argument turn"break end local d=a[3]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."job:"..b[1]or a[2]~=d.."schedule"then c="ERR EMQ.RESCHEDULE keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=a[3]local f=b[1]local g=d("HMGET",a[1],"state","expires","due","follow_at","attempts","steps")local h=g[1]local i=g[2]if h==false then return-1 end local j=b[3]+0 local k=b[2]=="in"and (
function(a)return math.min((s.instant or s[4]())+a,9007199254740991)end)(j)or j local l=#b>3 if l and h=="pending"and g[3]~=false then return s[3](e,f,g,"due",k)end local m=d("ZSCORE",a[2],f)if h~="scheduled"or m==false then return redis.error_reply("EMQSTATE not scheduled")end if l and (
function(a,b)local c=s.call("ZSCORE",a.."schedule",b)return c~=false and s[2](c,9007199254740991,9007199254740991)and s.call("HEXISTS",a.."job:"..b,"follows")==1 end)(e,f)then return s[3](e,f,g,"follow_at",k)end if i~=false then d("ZCARD",e.."ttl")end d("ZREM",a[2],f)local n do local o=g[6]local p=g[5]n=o~=false and o==p end if n then (
function(a,b)s.call("HDEL",a..":steps","due")s.call("HSET",a..":steps","due",b)end)(a[1],k)end d("ZADD",a[2],n and math.min(k,tonumber(m))or k,f)if i~=false then (s[5]or s.create(5))(e,f,i,k-tonumber(m))end;(
function(a,b)local c=s.call("ZRANGE",a.."schedule",0,0)if#c>0 and c[1]==b then (
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end)(a.."wake")end end)(e,f)return 1 end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end,
function(a,b,c,d,e)local f=s.call local g=c[(d=="due"and 2 or 3)+1]local h=c[2]local i=g~=false and s[2](g,0,9007199254740991)and tonumber(g)or(s.instant or s[4]())f("ZCARD",a.."ttl")f("HDEL",a.."job:"..b,d)f("HSET",a.."job:"..b,d,e)if h~=false then (s[5]or s.create(5))(a,b,h,e-i)end return 1 end,
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end,
create=function(k)local f
f=function(a,b,c,d)local e=s.call if not s[2](c,0,9007199254740991)then return end local f=math.max(0,math.min(tonumber(c)+d,9007199254740991))e("ZREM",a.."ttl",b)e("HSET",a.."job:"..b,"expires",f)e("ZADD",a.."ttl",f,b)end s[k]=f return f end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
