--!df flags=allow-undeclared-keys
-- EMQ.UNREPEAT. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=3 then c="ERR EMQ.UNREPEAT takes 3 keys"break end if#b~=1 then c="ERR wrong number of arguments for 'EMQ.UNREPEAT' command"break end do local d=b[1]if not(#d>=1 and#d<=256 and not string.find(d,"[{}%z]"))then c="ERR EMQ.UNREPEAT bad argument name"break end end local d=a[3]local e=a[1]==d.."cron"and"cron"or"repeat"if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d..e or a[2]~=d..e..":"..b[1]then c="ERR EMQ.UNREPEAT keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=a[3]local f=(
function(a)return s.call("HMGET",a,"every_ms","template","rev","limit","until","overlap","fired","last","group","skipped")end)(a[2])d("ZCARD",a[1])local g=f[9]local h=(
function(a,b,c)local d=s.call if b~="queue"or c==false then return false end;(
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=a.."g:"..h..":pending"if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end)(a,{c},1)d("SCARD",a.."gordered")d("ZCARD",a.."gimplicit")d("ZCARD",a.."g:"..c..":hold")return true end)(e,f[6],g)local i=d("ZREM",a[1],b[1])d("DEL",a[2])if h and g~=false then (
function(a,b)if not (
function(a,b)local c=s.call if c("ZCARD",a.."g:"..b..":pending")>0 or c("HEXISTS",a.."gactive",b)==1 then return true end return c("ZCARD",a.."g:"..b..":hold")>0 end)(a,b)then (
function(a,b,c)local d=s.call local e=d("HGET",a.."glimit",b)local f do local g=d("HGET",a.."gactive",b)f=g==false and 0 or tonumber(g)end local g=d("SISMEMBER",a.."paused",b)==0 and not(s.call("ZSCORE",a.."rest",b)~=false)local h=g and d("ZCARD",a.."g:"..b..":pending")>0 d("LLEN",a.."ring")local i=h and(e==false or f<tonumber(e))local j=h and(c==0 or f<c)d("HDEL",a.."glimit",b)if c>0 then d("HSET",a.."glimit",b,c)end if i and not j then (
function(a,b,c,d)local e=s.call local f=a.."ring"local g=e("LLEN",f)local h=g>1000 and(redis.acl_check_cmd~=nil and redis.acl_check_cmd("LSET",f,"0",""))and (
function(a,b)local c=s.call local d=a.."gindex:places"local e=b-c("ZCARD",d)if e<0 or e>1000 then return false end return c("LRANGE",a.."ring",e,e)[1]==c("ZRANGE",d,0,0)[1]end)(a,g)local i=h and (
function(a,b,c)local d=s.call local e=a.."ring"local f=d("ZSCORE",a.."gindex:places",b)if f~=false then local g=c-d("ZCOUNT",a.."gindex:places",f,"+inf")local h=g<0 and{nil,nil,nil,nil}or d("LRANGE",e,g,g)if#h>0 and h[1]==b then return g end end local g=d("LPOS",e,b,"COUNT",1,"MAXLEN",1000)if#g>0 then return g[1]end return f==false and-1 or-2 end)(a,b,g)or-2 if i==-1 and(not d or(e("ZSCORE",a.."rest",b)~=false or e("ZSCORE",a.."gheld",b)~=false))then return end if i>=1000 then repeat local j=e local k=a.."ring"local l=a.."gindex:places"local m=j("LRANGE",k,-1,-1)[1]local n=j("ZSCORE",l,b)j("LTRIM",k,0,-2)j("ZREM",l,b)if m==b or n==false then break end j("LSET",k,i,m)j("ZADD",l,n,m)until true else e("LREM",f,i>=0 and 1 or c,b)end if g<=1000 then return end e("ZREM",a.."gindex:places",b);(
function(a)local b=s.call local c=a.."gindex:places"local d=b("ZCARD",c)-math.max(0,b("LLEN",a.."ring")-1000)if d>0 then (
function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end)(c,b("ZRANGE",c,0,(d<2000 and d or 2000)-1))end end)(a)end)(a,b,1,true)end if j and not i then (
function(a,b)local c=s.call("RPUSH",a.."ring",b)if c>1000 then (
function(a,b)local c=a.."gindex:places"local d=s.call("ZRANGE",c,-1,-1,"WITHSCORES")do local e=#d==0 and 0 if not e then local f=d[2]e=math.floor(tonumber(f)*1+0.5)+1 end s.call("ZADD",c,e,b)end end)(a,b)end return c end)(a,b)end end)(a,b,0)s.call("SREM",a.."gordered",b)elseif(string.find(b,"repeat:",nil,true)or 0)-1==0 then (
function(a,b,c,d)local e=s.call local f=a.."gimplicit"if d or e("ZSCORE",f,b)==false then e("ZADD",f,math.floor(((s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)())+2000)/2)*2+(d and 1 or 0),b)end if c~=""then e("ZADD",a.."g:"..b..":away",0,c)end end)(a,b,"",true)end end)(e,g)end return i end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
