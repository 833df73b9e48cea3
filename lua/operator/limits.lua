--!df flags=allow-undeclared-keys
-- EMQ.LIMITS. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=4 then c="ERR EMQ.LIMITS takes 4 keys"elseif#b~=6 then c="ERR wrong number of arguments for 'EMQ.LIMITS' command"elseif not s[2](b[1],0,2147483648)then c="ERR EMQ.LIMITS bad argument concurrency"elseif not s[2](b[2],0,1048576)then c="ERR EMQ.LIMITS bad argument max"elseif not s[2](b[3],1,2147483648)then c="ERR EMQ.LIMITS bad argument duration"elseif b[4]~="window"and b[4]~="sliding"and b[4]~="bucket"then c="ERR EMQ.LIMITS bad argument way"elseif not s[2](b[5],0,1048576)then c="ERR EMQ.LIMITS bad argument burst"elseif b[6]~="both"and b[6]~="concurrency"and b[6]~="rate"then c="ERR EMQ.LIMITS bad argument part"else local d=a[4]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."meta"or a[2]~=d.."limiter"or a[3]~=d.."wake"then c="ERR EMQ.LIMITS keys do not match the wire-4 layout"else c=""end end if c~=""then return redis.error_reply(c)end a=a[4]c=S("HEXISTS",a.."meta","paused")~=1 local d=false S("ZCARD",a.."rest")S("ZCARD",a.."gbackoff")S("HLEN",a.."rate")S("ZCARD",a.."active")if b[6]~="rate"then S("HDEL",a.."meta","concurrency")if b[1]~="0"then S("HSET",a.."meta","concurrency",b[1])end end if b[6]~="concurrency"then local e=S("HMGET",a.."meta","duration","burst","max")local f if b[4]=="window"then f=""elseif b[4]=="sliding"then f="0"else f=b[5]=="0"and b[2]or b[5]end local g=b[2]=="0"or(e[1]~=b[3]or(e[2]or"")~=f)if g or e[3]~=b[2]then S("ZREM",a.."rest","")S("ZREM",a.."gbackoff","")S("DEL",a.."limiter")if g then S("HDEL",a.."rate","a","l","p")end S("HDEL",a.."meta","max","duration","burst")if b[2]~="0"then S("HSET",a.."meta","max",b[2],"duration",b[3])if f~=""then S("HSET",a.."meta","burst",f)end end end end d=true if d or false then (
function(a,b)local c=a.."wake"if not b or S("EXISTS",c)==1 or S("EXISTS",a.."pending",a.."ring")==0 then return end if S("EXISTS",a.."meta",a.."rest",a.."resumed")>0 and (
function(a)if redis.call("TYPE",a.."rest").ok=="zset"and (
function(a,b)local c=S("ZSCORE",a.."rest",b)return not c and 0 or tonumber(c)end)(a,"")>(T or (
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end)())then return true end local b=S("HGET",a.."meta","concurrency")if b then b=b and s[2](b,0,9007199254740991)and tonumber(b)or 0 if b>0 and redis.call("TYPE",a.."active").ok=="zset"and S("ZCARD",a.."active")>=b then return true end end return false end)(a)then return end if S("EXISTS",c)==0 then S("LTRIM",c,0,62)S("LPUSH",c,"1")end end)(a,c)end return 1 end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end}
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
