--!df flags=allow-undeclared-keys
-- EMQ.COUNTS. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s.call local d repeat local e if#a<2 then d="ERR EMQ.COUNTS takes 2 keys"break end do local f=0 while f<#b do if b[f+1]~="completed"and b[f+1]~="failed"and b[f+1]~="lanes"then d="ERR EMQ.COUNTS bad argument counter"e=true break end f=f+1 end if e then break end end local f=a[1]if not(string.find(f,"^emq:{[^{}%z]*}:$")~=nil)or a[2]~=f.."pending"then d="ERR EMQ.COUNTS keys do not match the wire-4 layout"break end do local g=2 while g<#a do if a[g+1]~=f.."active"and a[g+1]~=f.."schedule"and a[g+1]~=f.."awaiting"and a[g+1]~=f.."dead"and a[g+1]~=f.."completed"then d="ERR EMQ.COUNTS keys do not match the wire-4 layout"e=true break end g=g+1 end if e then break end end d=""until true if d~=""then return redis.error_reply(d)end local e={nil,nil,nil,nil}local f=#a for g=1,f-1 do e[#e+1]=c("ZCARD",a[g+1])end for g,h in ipairs(b)do if h=="lanes"then do local i=#e+1 local j=a[1]local k repeat local l=c local m=j.."ring"local n=j.."paused"local o=j.."glimit"local p=j.."rest"local q=l("LLEN",m)+l("SCARD",n)+l("HLEN",o)+l("ZCARD",p)if q>1000 then k=-1 break end local r={nil,nil,nil,nil}local t=0 for u,v in ipairs({l("LRANGE",m,0,-1),l("SMEMBERS",n),l("HKEYS",o),l("ZRANGE",p,0,-1)})do for w,x in ipairs(v)do local y=j.."g:"..x..":pending"if r[y]~=true then r[y]=true t=t+l("ZCARD",y)end end end k=t until true e[i]=k end else do local i=#e+1 local j=c("HGET",a[1].."metrics:"..h,"count")e[i]=j==false and 0 or tonumber(j)end end end return e end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
