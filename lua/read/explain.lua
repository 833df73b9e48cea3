--!df flags=allow-undeclared-keys
-- EMQ.EXPLAIN. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=6 then c="ERR EMQ.EXPLAIN takes 6 keys"break end if#b~=1 then c="ERR wrong number of arguments for 'EMQ.EXPLAIN' command"break end local d=a[6]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."pending"or a[2]~=d.."active"or a[3]~=d.."schedule"or a[4]~=d.."dead"or a[5]~=d.."job:"..b[1]then c="ERR EMQ.EXPLAIN keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=b[1]local f=a[6]local g={"attempts","name","group","owner","last_error","stalled","deferred","cancel","state"}local h=d("HMGET",a[5],unpack(g))local i=h[3]local j={false,-1,nil,h[9]==false and"absent"or"unknown"};s[2](j,a[1],e,"pending");s[2](j,a[2],e,"active");s[2](j,a[3],e,"scheduled");s[2](j,a[4],e,"dead")if h[9]=="awaiting_children"and j[1]==false then j[4]=h[9]elseif h[9]~=false then if i~=false then s[2](j,f.."g:"..i..":pending",e,"pending")end;s[2](j,f.."completed",e,"completed")end local k=d("HEXISTS",f.."meta","paused")local l=j[1]==false and""or j[1]local m={s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)(),j[4],l,j[2],k,d("ZCARD",a[2])}for n=0,8-1 do local o=h[n+1]m[#m+1]=o==false and""or o end return m end,
function(a,b,c,d)if a[1]~=false then return end a[1]=s.call("ZSCORE",b,c)if a[1]==false then return end a[4]=d if d=="dead"then a[1]="0"end local e=s.call("ZRANK",b,c)if e~=false and(d=="pending"or d=="scheduled")then a[2]=e end end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
