--!df flags=allow-undeclared-keys
-- EMQ.OTRIM. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=2 then c="ERR EMQ.OTRIM takes 2 keys"elseif#b~=4 then c="ERR wrong number of arguments for 'EMQ.OTRIM' command"elseif not s[2](b[2],0,9007199254740991)then c="ERR EMQ.OTRIM bad argument token"elseif s[2](b[4],0,9999999)then local d=a[2]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."job:"..b[1]then c="ERR EMQ.OTRIM keys do not match the wire-4 layout"else c=""end else c="ERR EMQ.OTRIM bad argument place"end if c~=""then return redis.error_reply(c)end a=a[1]local d=S("HMGET",a,"attempts","state")c=b[2]if c=="0"or d[1]~=c then return redis.error_reply("EMQSTALE output token mismatch")end if d[2]~="active"then return redis.error_reply("EMQSTATE job is not active")end local e=s[3](S("HGET",a..":watch","trimmed"),0)c=b[4]+0 local f=math.max(0,c-500)d=e local g=s[3](S("HGET",a..":watch","trimmed_bytes"),0)while c>f do c=c-1 local h=S("LINDEX",a..":output",c)if h and h~=""then local i=string.sub(h,1,1)local j=math.min(#h,math.max(128,string.find(h,"\0",nil,true)or 0))local k="d"..string.sub(h,2,j)local l=(string.find(k," ",nil,true)or 0)-1 local m=(string.find(k,"\0",nil,true)or 0)-1 l=(l>=0 and m>l and string.sub(k,l+2,m)or false)==b[3]if l and i=="b"then c=0 elseif l and i=="o"then if d==e then S("HDEL",a,"")end S("LSET",a..":output",c,k)d=d+1 g=g+(#h-j)end end end if d>e then S("HSET",a..":watch","trimmed",d,"trimmed_bytes",g)end return{c,d,g}end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end,
function(a,b)return a and s[2](a,0,9007199254740991)and tonumber(a)or b end}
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
