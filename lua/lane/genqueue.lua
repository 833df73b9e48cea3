--!df flags=allow-undeclared-keys
-- EMQ.GENQUEUE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s.call local d repeat if#a~=7 then d="ERR EMQ.GENQUEUE takes 7 keys"break end if#b~=3 then d="ERR wrong number of arguments for 'EMQ.GENQUEUE' command"break end do local e=b[3]if not(#e>=1 and#e<=256 and not string.find(e,"[{}%z]"))then d="ERR EMQ.GENQUEUE bad argument group"break end end local e=string.sub(a[3],1,-5)if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=e.."job:"..b[1]or a[2]~=e.."g:"..b[3]..":pending"or a[3]~=e.."ring"or a[4]~=e.."paused"or a[5]~=e.."glimit"or a[6]~=e.."gactive"or a[7]~=e.."wake"then d="ERR EMQ.GENQUEUE keys do not match the wire-4 layout"break end d=""until true if d~=""then return redis.error_reply(d)end local e=b[1]local f=b[3]if not(string.sub(e,1,3)=="JOB")then return redis.error_reply("EMQKIND job id must be JOB-namespaced")end local g=c if g("EXISTS",a[1])==1 then return 0 end local h=string.sub(a[3],1,-5)local i=g("ZCARD",a[2])==0 g("LLEN",a[3])g("LLEN",a[7])local j=(
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end)(h,f)g("ZADD",a[2],0,e)g("HSET",a[1],"state","pending","attempts","0","payload",b[2],"group",f)if i and j then g("RPUSH",a[3],f)do local k=a[7]do c("LPUSH",k,"1")c("LTRIM",k,0,63)end end end return 1 end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
