--!df flags=allow-undeclared-keys
-- EMQ.OWNED. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e={nil,nil,nil,nil}local f=#b for g=2,f-1 do e["s:"..b[g+1]]=true end local h=d("ZREVRANGE",a[1],0,500-1)if#h>=500 then for i,j in ipairs(d("ZRANGE",a[1],0,500-1))do h[#h+1]=j end end local k={nil,nil,nil,nil}local l={nil,nil,nil,nil}local m=0 for i,j in ipairs(h)do local n=a[2].."job:"..j if e["s:"..j]~=true and m<1048576 and d("HGET",n,"owner")==b[1]then local o=d("HMGET",n,"attempts","payload","name","opts","group","stalled","deferred")local p=o[0+1]local q=o[1+1]==false and""or o[1+1]if p~=false and(m==0 or m+#q<=1048576)then m=m+#q k[#k+1]=j l[#l+1]=j l[#l+1]=tonumber(p)s[3](l,o)end end e["s:"..j]=true end s[4](a[1],k)s[5](a[1],k,(b[2]+0))return l end,
function(a,b)if#a~=2 then return"ERR EMQ.OWNED takes 2 keys"end if#b<2 then return"ERR wrong number of arguments for 'EMQ.OWNED' command"end if not s[6](b[2],1,2147483648)then return"ERR EMQ.OWNED bad argument lease_ms"end local c=a[2]if not s[7](c)or a[1]~=c.."active"then return"ERR EMQ.OWNED keys do not match the wire-4 layout"end return""end,
function(a,b)for c=1,7-1 do local d=b[c+1]a[#a+1]=d==false and""or d end end,
function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end,
function(a,b,c)s[8](a,s[9]()+c,b)end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a,b,c)if#c==1 then return s.call("ZADD",a,b,c[1])end local d={nil,nil,nil,nil}local e=0 local f=0 do local g=#c-1 while g>=0 do d[e+1]=b d[e+2]=c[g+1]e=e+2 if e>=400 or g==0 then f=f+s.call("ZADD",a,unpack(d))d={nil,nil,nil,nil}e=0 end g=g-1 end end return f end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
