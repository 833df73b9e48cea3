--!df flags=allow-undeclared-keys
-- EMQ.RESCHEDULE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={n=nil,n=nil,n=nil,n=nil,
function(a,b)local c if#a~=3 then c="ERR EMQ.RESCHEDULE takes 3 keys"elseif#b<3 or#b>4 then c="ERR wrong number of arguments for 'EMQ.RESCHEDULE' command"elseif b[2]~="in"and b[2]~="at"then c="ERR EMQ.RESCHEDULE bad argument mode"elseif not s[2](b[3],0,9007199254740991)then c="ERR EMQ.RESCHEDULE bad argument ms"elseif#b>3 and b[4]~="keep"then c="ERR EMQ.RESCHEDULE bad argument turn"else local d=a[3]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."job:"..b[1]or a[2]~=d.."schedule"then c="ERR EMQ.RESCHEDULE keys do not match the wire-4 layout"else c=""end end if c~=""then return redis.error_reply(c)end c=a[1]a=a[3]local d=b[1]local e=S("HMGET",c,"state","expires","due","follow_at","attempts","steps","group","limiter_wait")local f=e[1]local g=e[2]if not f then return-1 end if g then (
function(a,b)local c=redis.acl_check_cmd local d=a=="COPY"or a=="DEL"or a=="RENAME"if c and(not(d and c(a,b,b))and(d or not c(a,b,"0","0")))then error(redis.error_reply("NOPERM This call needs "..a.." on "..b..", and has changed nothing."))end end)("ZREM",a.."ttl")end local h=b[3]+0 h=b[2]=="in"and math.min((T or s[3]())+h,9007199254740991)or h b=#b>3 if b and f=="pending"and e[3]then return s[4](a,d,e,"due",h)end local i=S("ZSCORE",a.."schedule",d)if f~="scheduled"or not i then return redis.error_reply("EMQSTATE not scheduled")end if b then local j=S("ZSCORE",a.."schedule",d)if j and s[2](j,9007199254740991,9007199254740991)and S("HEXISTS",a.."job:"..d,"follows")==1 then return s[4](a,d,e,"follow_at",h)end end if g then S("ZCARD",a.."ttl")end b=e[7]f=e[8]and b and S("ZSCORE",a.."g:"..b..":away",d)=="1"S("ZREM",a.."schedule",d)local j=e[6]e=j and j==e[5]if e then (
function(a,b,c)S("HDEL",a..":steps",b)if c~=""then S("HSET",a..":steps",b,c)end end)(c,"due",h)end c=e and math.min(h,tonumber(i))or h S("ZADD",a.."schedule",c,d)if f and c~=tonumber(i)then S("ZADD",a.."g:"..b..":away",2>c and 2 or c,d)end if g then s[5](a,d,g,h-tonumber(i))end b=false c=b if c then c[#c+1]=d else b={d}end if b then for k,l in ipairs(b)do (
function(a,b)local c=S("ZRANGE",a.."schedule",0,0)if(#c>0 and c[1]or"")==b then (
function(a)a=a.."wake"if S("EXISTS",a)==0 then S("LTRIM",a,0,62)S("LPUSH",a,"1")end end)(a)end end)(a,l)end end return 1 end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end,
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end,
function(a,b,c,d,e)local f=c[(d=="due"and 2 or 3)+1]c=c[2]f=f and s[2](f,0,9007199254740991)and tonumber(f)or(T or s[3]())S("ZCARD",a.."ttl")local g=a.."job:"..b S("HDEL",g,d)S("HSET",g,d,e)if c then s[5](a,b,c,e-f)end return 1 end,
__index=function(s,k)local f
f=function(a,b,c,d)if s[2](c,0,9007199254740991)then local e=math.max(0,math.min(tonumber(c)+d,9007199254740991))S("ZREM",a.."ttl",b)S("HSET",a.."job:"..b,"expires",e)S("ZADD",a.."ttl",e,b)end end s[k]=f return f end}setmetatable(s,s)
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
