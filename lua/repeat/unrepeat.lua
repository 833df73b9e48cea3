--!df flags=allow-undeclared-keys
-- EMQ.UNREPEAT. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=a[3]local f=s[3](a[2])d("ZCARD",a[1])local g=f[8+1]if s[4](e,f[5+1],g)and g~=false then s[5](e,g)end local h=d("ZREM",a[1],b[1])d("DEL",a[2])return h end,
function(a,b)if#a~=3 then return"ERR EMQ.UNREPEAT takes 3 keys"end if#b~=1 then return"ERR wrong number of arguments for 'EMQ.UNREPEAT' command"end if not s[6](b[1])then return"ERR EMQ.UNREPEAT bad argument name"end local c=a[3]local d=a[1]==c.."cron"and"cron"or"repeat"if not s[7](c)or a[1]~=c..d or a[2]~=c..d..":"..b[1]then return"ERR EMQ.UNREPEAT keys do not match the wire-4 layout"end return""end,
function(a)return s.call("HMGET",a,"every_ms","template","rev","limit","until","overlap","fired","last","group","skipped")end,
function(a,b,c)local d=s.call if b~="queue"or c==false then return false end s[8](a,{c},1)d("SCARD",a.."gordered")return d("ZCARD",s[9](a,c))==0 and d("HEXISTS",a.."gactive",c)==0 end,
function(a,b)s[10](a,b,0)s.call("SREM",a.."gordered",b)end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[9](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end,
function(a,b)return a.."g:"..b..":pending"end,
function(a,b,c)local d=s.call local e=d("HGET",a.."glimit",b)local f=s[11](d("HGET",a.."gactive",b))local g=d("SISMEMBER",a.."paused",b)==0 and not s[12](a,b)local h=g and d("ZCARD",s[9](a,b))>0 d("LLEN",a.."ring")local i=h and(e==false or f<tonumber(e))local j=h and(c==0 or f<c)d("HDEL",a.."glimit",b)if c>0 then d("HSET",a.."glimit",b,c)end if i and not j then d("LREM",a.."ring",1,b)end if j and not i then d("RPUSH",a.."ring",b)end end,
function(a)return a==false and 0 or tonumber(a)end,
function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
