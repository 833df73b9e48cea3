--!df flags=allow-undeclared-keys
-- EMQ.RPAUSE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=b[1]local f=d("ZSCORE",a[1],e)local g=s[3](a[2])if g[1+1]==false or f==false then return-1 end if not s[4](g,b[3])then return 0 end local h=s[5](f,d("HGET",a[2],"paused"))if h~=false==(b[2]=="on")then return 1 end if h==false then d("ZREM",a[1],e)d("ZADD",a[1],9007199254740991,e)d("HSET",a[2],"paused",s[6](f))return 1 end local i=s[6](h)local j=s[7](g,i>s[8]()and i or(b[4]+0),s[6](g[6+1]))d("PUBLISH",a[3].."control","r")d("HDEL",a[2],"paused")d("ZADD",a[1],j,e)return 1 end,
function(a,b)if#a~=3 then return"ERR EMQ.RPAUSE takes 3 keys"end if#b~=4 then return"ERR wrong number of arguments for 'EMQ.RPAUSE' command"end if not s[9](b[1])then return"ERR EMQ.RPAUSE bad argument name"end if b[2]~="on"and b[2]~="off"then return"ERR EMQ.RPAUSE bad argument mode"end if not s[10](b[3],0,9007199254740991)then return"ERR EMQ.RPAUSE bad argument rev"end if not s[10](b[4],0,9007199254740991)then return"ERR EMQ.RPAUSE bad argument next_at"end local c=a[3]local d=a[1]==c.."cron"and"cron"or"repeat"if not s[11](c)or a[1]~=c..d or a[2]~=c..d..":"..b[1]then return"ERR EMQ.RPAUSE keys do not match the wire-4 layout"end return""end,
function(a)return s.call("HMGET",a,"every_ms","template","rev","limit","until","overlap","fired","last","group","skipped")end,
function(a,b)return b=="0"or s[6](a[2+1])==tonumber(b)end,
function(a,b)local c if s[6](a)==9007199254740991 then c=b else c=false end return c end,
function(a)return a~=false and s[10](a,0,9007199254740991)and tonumber(a)or 0 end,
function(a,b,c)local d=a[3+1]local e=a[4+1]if d~=false and c>=s[6](d)then return 9007199254740991 end if e~=false and b>s[6](e)then return 9007199254740991 end return b end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
