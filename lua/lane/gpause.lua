--!df flags=allow-undeclared-keys
-- EMQ.GPAUSE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,instant=false,instant=false,
function(a,b)local c repeat local d if#a~=2 and(#a~=3 or string.sub(a[3],-2)~="}:")then c="ERR EMQ.GPAUSE takes 2 keys"break end if#b~=1 then c="ERR wrong number of arguments for 'EMQ.GPAUSE' command"break end do local e=b[1]if not(#e>=1 and#e<=256 and not string.find(e,"[{}%z]"))then c="ERR EMQ.GPAUSE bad argument group"break end end local e=string.sub(a[1],1,-7)if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=e.."paused"or a[2]~=e.."ring"then c="ERR EMQ.GPAUSE keys do not match the wire-4 layout"break end do local f=2 while f<#a do if a[f+1]~=e then c="ERR EMQ.GPAUSE keys do not match the wire-4 layout"d=true break end f=f+1 end if d then break end end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call if d("SISMEMBER",a[1],b[1])==1 then return 1 end if d("SCARD",a[1])>=100000 then return redis.error_reply("EMQFULL settings of lanes")end if#a==2 then d("LREM",a[2],0,b[1])else local e do local f=a[3]local g=b[1]e=d("ZCARD",f.."g:"..g..":pending")>0 and (
function(a,b)return (
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end)(a,b)and not(s.call("ZSCORE",a.."rest",b)~=false)end)(a[3],b[1])end;(
function(a,b,c,d)local e=s.call local f=a.."ring"local g=e("LLEN",f)if g<=1000 then e("LREM",f,c,b)return end if (
function(a,b)local c=s.call local d=a.."ring"local e=a.."gindex:places"local f=c("ZSCORE",e,b)if f==false or not (s[2]or s.create(2))(d)then return false end local g=(
function(a,b,c)local d=s.call("ZREVRANK",b,c)if d==false then return 0 end local e=s.call("LRANGE",a,-1-d,-1-d)return#e>0 and e[1]==c and-1-d or 0 end)(d,e,b)if g==0 then return false end local h=c("RPOP",d)c("ZREM",e,b)if h==false or g==-1 then return true end c("LSET",d,g+1,h)c("ZADD",e,f,h)return true end)(a,b)then return end local h=(s[2]or s.create(2))(f)and (
function(a,b,c)if not (
function(a,b)local c=s.call local d=a.."gindex:places"local e=b-c("ZCARD",d)if e<0 or e>1000 then return false end return c("LRANGE",a.."ring",e,e)[1]==c("ZRANGE",d,0,0)[1]end)(a,c)then return-2 end local d=s.call("LPOS",a.."ring",b,"COUNT",1,"MAXLEN",1000)if#d>0 then return d[1]end return s.call("ZSCORE",a.."gindex:places",b)==false and-1 or-2 end)(a,b,g)or-2 if h==-1 and(not d or(e("ZSCORE",a.."rest",b)~=false or e("ZSCORE",a.."gheld",b)~=false))then return end e("LREM",f,h>=0 and 1 or c,b)e("ZREM",a.."gindex:places",b);(
function(a)local b=s.call local c=a.."gindex:places"local d=b("ZCARD",c)-math.max(0,b("LLEN",a.."ring")-1000)if d>0 then (
function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end)(c,b("ZRANGE",c,0,(d<2000 and d or 2000)-1))end end)(a)end)(a[3],b[1],0,e)d("SREM",a[1],b[1])end d("SADD",a[1],b[1])return 1 end,
create=function(k)local f
f=function(a)return redis.acl_check_cmd~=nil and redis.acl_check_cmd("LSET",a,"0","")end s[k]=f return f end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
