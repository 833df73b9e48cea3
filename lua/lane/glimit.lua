--!df flags=allow-undeclared-keys
-- EMQ.GLIMIT. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=6 then c="ERR EMQ.GLIMIT takes 6 keys"break end if#b~=2 then c="ERR wrong number of arguments for 'EMQ.GLIMIT' command"break end do local d=b[1]if not(#d>=1 and#d<=256 and not string.find(d,"[{}%z]"))then c="ERR EMQ.GLIMIT bad argument group"break end end if not s[2](b[2],0,2147483648)then c="ERR EMQ.GLIMIT bad argument limit"break end local d=a[6]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."glimit"or a[2]~=d.."gactive"or a[3]~=d.."ring"or a[4]~=d.."paused"or a[5]~=d.."wake"then c="ERR EMQ.GLIMIT keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=a[6]local f=b[1]if (
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end)(e,f)and b[2]~="1"then return redis.error_reply("EMQSTATE lane is ordered")end local g=d("HEXISTS",a[1],f)==1 if b[2]~="0"and not g and d("HLEN",a[1])>=100000 then return redis.error_reply("EMQFULL settings of lanes")end local h=s.call("HEXISTS",e.."meta","paused")==0;(
function(a,b,c)local d=s.call local e=d("HGET",a.."glimit",b)local f do local g=d("HGET",a.."gactive",b)f=g==false and 0 or tonumber(g)end local g=d("SISMEMBER",a.."paused",b)==0 and not(s.call("ZSCORE",a.."rest",b)~=false)local h=g and d("ZCARD",a.."g:"..b..":pending")>0 d("LLEN",a.."ring")local i=h and(e==false or f<tonumber(e))local j=h and(c==0 or f<c)d("HDEL",a.."glimit",b)if c>0 then d("HSET",a.."glimit",b,c)end if i and not j then d("LREM",a.."ring",1,b)end if j and not i then d("RPUSH",a.."ring",b)end end)(e,f,b[2]+0);(
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and (
function(a)local b=s.call do local c=a.."rest"if redis.call("TYPE",c).ok=="zset"and (
function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end)(a,"")>(s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)())then return true end end local c=(
function(a,b,c)return a~=false and s[2](a,0,b)and tonumber(a)or c end)(b("HGET",a.."meta","concurrency"),9007199254740991,0)do local d=c>0 if d then local e=a.."active"d=redis.call("TYPE",e).ok=="zset"end return d and b("ZCARD",a.."active")>=c end end)(a)then return end;(
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end)(d)end)(e,h)return 1 end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
