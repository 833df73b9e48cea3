--!df flags=allow-undeclared-keys
-- EMQ.GORDER. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=7 then c="ERR EMQ.GORDER takes 7 keys"break end if#b~=2 then c="ERR wrong number of arguments for 'EMQ.GORDER' command"break end do local d=b[1]if not(#d>=1 and#d<=256 and not string.find(d,"[{}%z]"))then c="ERR EMQ.GORDER bad argument group"break end end if b[2]~="on"and b[2]~="off"then c="ERR EMQ.GORDER bad argument mode"break end local d=a[7]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."gordered"or a[2]~=d.."glimit"or a[3]~=d.."gactive"or a[4]~=d.."ring"or a[5]~=d.."paused"or a[6]~=d.."wake"then c="ERR EMQ.GORDER keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=a[7]local f=b[1]local g=b[2]=="on"if s[2](e,f)==g then return 1 end if g then local h=d("HEXISTS",a[2],f)==1 if d("SCARD",a[1])>=100000 then return redis.error_reply("EMQFULL settings of lanes")end if not h and d("HLEN",a[2])>=100000 then return redis.error_reply("EMQFULL settings of lanes")end end local h=s.call("HEXISTS",e.."meta","paused")==0;(
function(a,b,c)local d=s.call local e=d("HGET",a.."glimit",b)local f do local g=d("HGET",a.."gactive",b)f=g==false and 0 or tonumber(g)end local g=d("SISMEMBER",a.."paused",b)==0 and not(s.call("ZSCORE",a.."rest",b)~=false)local h=g and d("ZCARD",a.."g:"..b..":pending")>0 d("LLEN",a.."ring")local i=h and(e==false or f<tonumber(e))local j=h and(c==0 or f<c)d("HDEL",a.."glimit",b)if c>0 then d("HSET",a.."glimit",b,c)end if i and not j then d("LREM",a.."ring",1,b)end if j and not i then d("RPUSH",a.."ring",b)end end)(e,f,g and 1 or 0)if g then d("SADD",a[1],f)else d("SREM",a[1],f)end if d("ZSCORE",e.."gheld",f)~=false and not (
function(a,b)local c=a.."g:"..b..":hold"local d=s[2](a,b)and 0 or 1000 while d<1000 do local e=s.call("ZRANGEBYSCORE",c,0,0,"LIMIT",0,1)d=#e==0 and 1000 or d+1 if#e>0 then if (
function(a,b)local c=a.."job:"..b local d=s.call("HGET",c,"state")return d=="awaiting_children"or d=="scheduled"and (
function(a,b)do local c=s.call("HGET",a,"steps")do return c~=false and c==b end end end)(c,s.call("HGET",c,"attempts"))end)(a,e[1])then return true end s.call("ZREM",c,e[1])end end;(
function(a,b)local c=a.."g:"..b..":hold"s.call("ZREM",a.."gheld",b);(
function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end)(c,s.call("ZRANGE",c,0,-1))end)(a,b)return false end)(e,f)then (
function(a,b)local c=s.call if c("ZCARD",a.."g:"..b..":pending")==0 or not (
function(a,b)return (
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end)(a,b)and not(s.call("ZSCORE",a.."rest",b)~=false)end)(a,b)then return end c("LREM",a.."ring",0,b)c("RPUSH",a.."ring",b)end)(e,f)end;(
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and (
function(a)local b=s.call do local c=a.."rest"if redis.call("TYPE",c).ok=="zset"and (
function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end)(a,"")>(s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)())then return true end end local c=(
function(a,b,c)return a~=false and (
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end)(a,0,b)and tonumber(a)or c end)(b("HGET",a.."meta","concurrency"),9007199254740991,0)do local d=c>0 if d then local e=a.."active"d=redis.call("TYPE",e).ok=="zset"end return d and b("ZCARD",a.."active")>=c end end)(a)then return end;(
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end)(d)end)(e,h)return 1 end,
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
