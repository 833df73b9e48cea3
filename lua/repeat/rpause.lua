--!df flags=allow-undeclared-keys
-- EMQ.RPAUSE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=3 then c="ERR EMQ.RPAUSE takes 3 keys"break end if#b~=4 then c="ERR wrong number of arguments for 'EMQ.RPAUSE' command"break end do local d=b[1]if not(#d>=1 and#d<=256 and not string.find(d,"[{}%z]"))then c="ERR EMQ.RPAUSE bad argument name"break end end if b[2]~="on"and b[2]~="off"then c="ERR EMQ.RPAUSE bad argument mode"break end if not s[2](b[3],0,9007199254740991)then c="ERR EMQ.RPAUSE bad argument rev"break end if not s[2](b[4],0,9007199254740991)then c="ERR EMQ.RPAUSE bad argument next_at"break end local d=a[3]local e=a[1]==d.."cron"and"cron"or"repeat"if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d..e or a[2]~=d..e..":"..b[1]then c="ERR EMQ.RPAUSE keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=b[1]local f=d("ZSCORE",a[1],e)local g=(
function(a)return s.call("HMGET",a,"every_ms","template","rev","limit","until","overlap","fired","last","group","skipped")end)(a[2])if g[2]==false or f==false then return-1 end do local h=b[3]if not(h=="0"or s[3](g[3])==tonumber(h))then return 0 end end local h=(
function(a,b)local c if s[3](a)==9007199254740991 then c=b else c=false end return c end)(f,d("HGET",a[2],"paused"))if h~=false==(b[2]=="on")then return 1 end if h==false then d("ZREM",a[1],e)d("ZADD",a[1],9007199254740991,e)d("HSET",a[2],"paused",s[3](f))return 1 end local i=s[3](h)local j=(
function(a,b,c)local d=a[4]local e=a[5]if d~=false and c>=s[3](d)then return 9007199254740991 end if e~=false and b>s[3](e)then return 9007199254740991 end return b end)(g,i>(s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)())and i or b[4]+0,s[3](g[7]))d("PUBLISH",a[3].."control","r")d("HDEL",a[2],"paused")d("ZADD",a[1],j,e)return 1 end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end,
function(a)return a~=false and s[2](a,0,9007199254740991)and tonumber(a)or 0 end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
