--!df flags=allow-undeclared-keys
-- EMQ.LOG. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s.call local d repeat if#a~=2 then d="ERR EMQ.LOG takes 2 keys"break end if#b<2 or#b>3 then d="ERR wrong number of arguments for 'EMQ.LOG' command"break end if not s[2](b[2],0,1000000)then d="ERR EMQ.LOG bad argument keep"break end if#b>2 and not s[2](b[3],0,9007199254740991)then d="ERR EMQ.LOG bad argument token"break end local e=string.sub(a[1],1,-19)if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or not (
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end local b="AzL8n0Y58m7"for c=1,11 do local d,e=string.byte(a,c+3),string.byte(b,c)if d~=e then return d<e end end return true end)(string.sub(a[1],-14))or a[1]~=e.."job:"..string.sub(a[1],-14)or a[2]~=e.."job:"..string.sub(a[1],-14)..":logs"then d="ERR EMQ.LOG keys do not match the wire-4 layout"break end d=""until true if d~=""then return redis.error_reply(d)end local e=c("HMGET",a[1],"attempts","log_next")local f=e[1]if f==false then return-1 end do local g=#b>2 if g then local h=b[3]g=not(h~="0"and f==h)end if g then return redis.error_reply("EMQSTALE log token mismatch")end end local g=c("RPUSH",a[2],b[1])do local h=a[1]local i=e[2]local j=b[1]do local k=i~=false and s[2](i,0,1000-1)and tonumber(i)or 0 local l do local m=s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)()local n=string.format("%.0f",m)local o=#j l=n.." "..f.." "..string.format("%.0f",o)end c("HSET",h,"log:"..string.format("%.0f",k),l,"log_next",k+1<1000 and k+1 or 0)end end local h=b[2]+0 if h==0 or g<=h then return g end c("LTRIM",a[2],-h,-1)return h end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
