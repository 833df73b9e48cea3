--!df flags=allow-undeclared-keys
-- EMQ.EXPLAIN. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)if#a~=6 then return redis.error_reply("ERR EMQ.EXPLAIN takes 6 keys")elseif#b~=1 then return redis.error_reply("ERR wrong number of arguments for 'EMQ.EXPLAIN' command")else local c=a[6]if string.find(c,"^emq:{[^{}%z]*}:$")==nil or a[1]~=c.."pending"or a[2]~=c.."active"or a[3]~=c.."schedule"or a[4]~=c.."dead"or a[5]~=c.."job:"..b[1]then return redis.error_reply("ERR EMQ.EXPLAIN keys do not match the wire-4 layout")end end b=b[1]local c=a[6]local d=S("HMGET",a[5],"attempts","name","group","owner","last_error","stalled","deferred","cancel","state")a=d[3]local e={false,not d[9]and"absent"or"unknown",-1}for f,g in ipairs({"pending","active","scheduled","dead"})do s[2](e,c,b,g,false)end if d[9]=="awaiting_children"and not e[1]then e[2]=d[9]elseif d[9]then if a then s[2](e,c,b,"pending",a)end;s[2](e,c,b,"completed",false)end if S("HEXISTS",c.."meta","paused")~=1 then a=0 else a=1 end b=e[1]or""local f={T or (
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end)(),e[2],b,e[3],a,S("ZCARD",c.."active")}for g=0,7 do a=d[g+1]f[#f+1]=a or""end return f end,
function(a,b,c,d,e)if a[1]then return end a[1]=S("ZSCORE",s[3](b,d,e),c)if not a[1]then return end a[2]=d if d=="dead"then a[1]="0"end b=(d=="pending"or d=="scheduled")and S("ZRANK",s[3](b,d,e),c)if b then a[3]=b end end,
function(a,b,c)if b=="pending"and c then return a.."g:"..c..":pending"end if b=="scheduled"then return a.."schedule"end return b=="awaiting_children"and a.."awaiting"or a..b end}
local v=redis.REDIS_VERSION_NUM or 0
if v>=0x70100 and v<=0x70204 and(redis.VALKEY_VERSION_NUM or 0)<0x80000 then S=function(...)local a={...}
for i=2,#a do if type(a[i])=="number"then a[i]=string.format("%.17g",a[i])end end return redis.call(unpack(a))end end
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
S=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
