--!df flags=allow-undeclared-keys
-- EMQ.OWNED. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.OWNED takes 2 keys"break end if#b<2 then c="ERR wrong number of arguments for 'EMQ.OWNED' command"break end if not (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end)(b[2],1,2147483648)then c="ERR EMQ.OWNED bad argument lease_ms"break end local d=a[2]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."active"then c="ERR EMQ.OWNED keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e={nil,nil,nil,nil}local f=#b for g=2,f-1 do e["s:"..b[g+1]]=true end local g=d("ZREVRANGE",a[1],0,500-1)if#g>=500 then for h,i in ipairs(d("ZRANGE",a[1],0,500-1))do g[#g+1]=i end end local h={nil,nil,nil,nil}local i={nil,nil,nil,nil}local j=0 for k,l in ipairs(g)do local m=a[2].."job:"..l if e["s:"..l]~=true and j<1048576 and d("HGET",m,"owner")==b[1]then local n=d("HMGET",m,"attempts","payload","name","opts","group","stalled","deferred")local o=n[1]local p=n[2]==false and""or n[2]if o~=false and(j==0 or j+#p<=1048576)then j=j+#p h[#h+1]=l i[#i+1]=l i[#i+1]=tonumber(o)do for q=1,7-1 do local r=n[q+1]i[#i+1]=r==false and""or r end end end end e["s:"..l]=true end;(
function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end)(a[1],h)do local k=a[1]local l=b[2]+0 do (
function(a,b,c)if#c==1 then return s.call("ZADD",a,b,c[1])end local d={nil,nil,nil,nil}local e=0 local f=0 do local g=#c-1 while g>=0 do d[e+1]=b d[e+2]=c[g+1]e=e+2 if e>=400 or g==0 then f=f+s.call("ZADD",a,unpack(d))d={nil,nil,nil,nil}e=0 end g=g-1 end end return f end)(k,(s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)())+l,h)end end return i end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
