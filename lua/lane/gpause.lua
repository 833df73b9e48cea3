--!df flags=allow-undeclared-keys
-- EMQ.GPAUSE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat local d if#a~=2 and(#a~=3 or string.sub(a[3],-2)~="}:")then c="ERR EMQ.GPAUSE takes 2 keys"break end if#b~=1 then c="ERR wrong number of arguments for 'EMQ.GPAUSE' command"break end do local e=b[1]if not(#e>=1 and#e<=256 and not string.find(e,"[{}%z]"))then c="ERR EMQ.GPAUSE bad argument group"break end end local e=string.sub(a[1],1,-7)if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=e.."paused"or a[2]~=e.."ring"then c="ERR EMQ.GPAUSE keys do not match the wire-4 layout"break end do local f=2 while f<#a do if a[f+1]~=e then c="ERR EMQ.GPAUSE keys do not match the wire-4 layout"d=true break end f=f+1 end if d then break end end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call if d("SISMEMBER",a[1],b[1])==1 then return 1 end if d("SCARD",a[1])>=100000 then return redis.error_reply("EMQFULL settings of lanes")end if#a==2 then d("LREM",a[2],0,b[1])else (
function(a,b,c)local d=a.."ring"local e=s.call("LLEN",d)if e>=1024 and (
function(a,b)return (
function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c~=false and string.sub(c,1,1)=="-"end)(a,b)and s.call("ZREM",a.."rest",b)==1 end)(a,b)and c>0 then return end local f=s.call("LREM",d,c,b)if e==1024 then (
function(a,b)local c=s.call local d do local e=a.."rest"local f={nil,nil,nil,nil}local g={nil,nil,nil,nil}local h=true while h and#g<b and#f-#g<100 do local i=b-#g local j=c("ZRANGE",e,"-inf","-1","BYSCORE","LIMIT",#f,i)local k=#j>0 and c("EXISTS",a.."paused",a.."glimit")>0 for l,m in ipairs(j)do f[#f+1]=m local n=c("EXISTS",a.."g:"..m..":pending")==1 if n and(not k or (
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end)(a,m))then g[#g+1]=m end end h=#j==i end;(
function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end)(e,f)d=g end if#d>0 then (
function(a,b,c,d)local e=a.."ring"if c==0 and d==#b and d<=400 then return s.call("RPUSH",e,unpack(b))end local f=0 for g=c,d-1 do f=s.call("RPUSH",e,b[g+1])end return f end)(a,d,0,#d)end return#d end)(a,f)end end)(a[3],b[1],0)d("SREM",a[1],b[1])end d("SADD",a[1],b[1])return 1 end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
