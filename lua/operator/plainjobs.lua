--!df flags=allow-undeclared-keys
-- EMQ.PLAINJOBS. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)if#a~=2 then return redis.error_reply("ERR EMQ.PLAINJOBS takes 2 keys")elseif#b>100 then return redis.error_reply("ERR EMQ.PLAINJOBS bad argument ids")else local c=a[2]if string.find(c,"^emq:{[^{}%z]*}:$")==nil or a[1]~=c.."pending"then return redis.error_reply("ERR EMQ.PLAINJOBS keys do not match the wire-4 layout")end end local c={nil,nil,nil,nil}for d,e in ipairs({"state","attempts","payload","name","group","priority","lifo","cost","opts","tags","dedup","alias","pointer","not_before","latest","expires","claim_expires","deadline_ms","deadline_at","ready_at","reserved","started_at","finished_at","worker","stalled","deferred","retried_after","progress","result","last_error","death_cause","kept","holds_lane","history_next","log_next"})do c[e]=true end local d=2200 d=6000 local e={nil,nil,nil,nil}local f=0 while f<#b and d>0 do local g=a[2].."job:"..b[f+1]local h=false local i=S("HKEYS",g)d=d-#i local j for k,l in ipairs(i)do if c[l]~=true and string.sub(l,1,8)~="history:"and string.sub(l,1,4)~="log:"then j=false h=true break end end if not h then j=S("EXISTS",g..":children")~=1 end if j then local k=S("HMGET",g,"state","name","group","tags","finished_at","opts")h=k[1]if h=="pending"or h=="scheduled"or h=="dead"or h=="completed"then i=k[6]if not i or string.find(i,"\"owed\":1",nil,true)==nil then h=(h or"")=="completed"and S("HSTRLEN",g,"result")or 0 if math.floor((S("HSTRLEN",g,"payload")+h)/65536)==0 then e[#e+1]=b[f+1]for l=0,4 do e[#e+1]=k[l+1]end end end end end f=f+1 end return e end}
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
