--!df flags=allow-undeclared-keys
-- EMQ.GRESUME. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=6 then c="ERR EMQ.GRESUME takes 6 keys"break end if#b~=1 then c="ERR wrong number of arguments for 'EMQ.GRESUME' command"break end do local d=b[1]if not(#d>=1 and#d<=256 and not string.find(d,"[{}%z]"))then c="ERR EMQ.GRESUME bad argument group"break end end local d=a[6]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."paused"or a[2]~=d.."ring"or a[3]~=d.."glimit"or a[4]~=d.."gactive"or a[5]~=d.."wake"then c="ERR EMQ.GRESUME keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=a[6]local f=b[1]local g=s.call("HEXISTS",e.."meta","paused")==0 local h=d("ZCARD",e.."g:"..f..":pending")>0 d("LLEN",a[2])d("HGET",a[3],f)d("HGET",a[4],f)d("ZCARD",e.."rest")if d("SREM",a[1],f)==0 then return 1 end if h and (
function(a,b)return (
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end)(a,b)and not(s.call("ZSCORE",a.."rest",b)~=false)end)(e,f)then (
function(a,b)local c=s.call("RPUSH",a.."ring",b)if c>1000 then (
function(a,b)local c=a.."gindex:places"local d=s.call("ZRANGE",c,-1,-1,"WITHSCORES")do local e=#d==0 and 0 if not e then local f=d[2]e=math.floor(tonumber(f)*1+0.5)+1 end s.call("ZADD",c,e,b)end end)(a,b)end return c end)(e,f);(
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and (
function(a)local b=s.call do local c=a.."rest"if redis.call("TYPE",c).ok=="zset"and (
function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end)(a,"")>(s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)())then return true end end local c=(
function(a,b,c)return a~=false and (
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end)(a,0,b)and tonumber(a)or c end)(b("HGET",a.."meta","concurrency"),9007199254740991,0)do local d=c>0 if d then local e=a.."active"d=redis.call("TYPE",e).ok=="zset"end return d and b("ZCARD",a.."active")>=c end end)(a)then return end;(
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end)(d)end)(e,g)end return 1 end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
