--!df flags=allow-undeclared-keys
-- EMQ.UNREPEAT. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=3 then c="ERR EMQ.UNREPEAT takes 3 keys"break end if#b~=1 then c="ERR wrong number of arguments for 'EMQ.UNREPEAT' command"break end do local d=b[1]if not(#d>=1 and#d<=256 and not string.find(d,"[{}%z]"))then c="ERR EMQ.UNREPEAT bad argument name"break end end local d=a[3]local e=a[1]==d.."cron"and"cron"or"repeat"if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d..e or a[2]~=d..e..":"..b[1]then c="ERR EMQ.UNREPEAT keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=a[3]local f=(
function(a)return s.call("HMGET",a,"every_ms","template","rev","limit","until","overlap","fired","last","group","skipped")end)(a[2])d("ZCARD",a[1])local g=f[9]if (
function(a,b,c)local d=s.call if b~="queue"or c==false then return false end;(
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=a.."g:"..h..":pending"if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end)(a,{c},1)d("SCARD",a.."gordered")return d("ZCARD",a.."g:"..c..":pending")==0 and d("HEXISTS",a.."gactive",c)==0 end)(e,f[6],g)and g~=false then do (
function(a,b,c)local d=s.call local e=d("HGET",a.."glimit",b)local f do local g=d("HGET",a.."gactive",b)f=g==false and 0 or tonumber(g)end local g=d("SISMEMBER",a.."paused",b)==0 and not(s.call("ZSCORE",a.."rest",b)~=false)local h=g and d("ZCARD",a.."g:"..b..":pending")>0 d("LLEN",a.."ring")local i=h and(e==false or f<tonumber(e))local j=h and(c==0 or f<c)d("HDEL",a.."glimit",b)if c>0 then d("HSET",a.."glimit",b,c)end if i and not j then d("LREM",a.."ring",1,b)end if j and not i then d("RPUSH",a.."ring",b)end end)(e,g,0)s.call("SREM",e.."gordered",g)end end local h=d("ZREM",a[1],b[1])d("DEL",a[2])return h end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
