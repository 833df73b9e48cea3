--!df flags=allow-undeclared-keys
-- EMQ.SREAD. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)if#a~=2 then return redis.error_reply("ERR EMQ.SREAD takes 2 keys")elseif#b<1 or#b>2 then return redis.error_reply("ERR wrong number of arguments for 'EMQ.SREAD' command")elseif#b>1 and b[2]~="brief"and b[2]~="headers"then return redis.error_reply("ERR EMQ.SREAD bad argument size")else local c=a[2]if string.find(c,"^emq:{[^{}%z]*}:$")==nil or a[1]~=c.."job:"..b[1]then return redis.error_reply("ERR EMQ.SREAD keys do not match the wire-4 layout")end end local c=S("HMGET",a[1],"state","cancel","steps")if not c[1]then return-1 end local d={nil,nil,nil,nil}if c[3]then if#b>1 and S("HEXISTS",a[1]..":steps","w:large")==1 then local e={"w:large","writes","epoch","cancelled","cancel_at","cancel_seen","was_cancelled","next_from","dying","escaped","sent","buffered","buffered_bytes","version","awaits","busy","retry","from","due","repeats","running"}local f=S("HMGET",a[1]..":steps",unpack(e))d={"brief","1"}for g=1,#e do a=f[g]if a then d[#d+1]=e[g]d[#d+1]=a end end elseif#b>1 and b[2]=="headers"then local e=S("HGETALL",a[1]..":steps")d={nil,nil,nil,nil}a=0 for f=1,#e,2 do b=e[f+1]local g=string.sub(e[f],1,2)local h if g=="m:"then g=string.find(b,"\0",nil,true)or 0 h=string.sub(b,1,g+((string.find(string.sub(b,g+1,#b),"\0",nil,true)or 0)-1)+1)elseif g~="s:"and g~="i:"then h=b else g=(string.find(b,"\n",nil,true)or 0)-1 h=g<0 and b or string.sub(b,1,g)end a=a+(#b-#h)d[#d+1]=e[f]d[#d+1]=h end d[#d+1]="omitted"d[#d+1]=string.format("%.0f",a)else d=S("HGETALL",a[1]..":steps")end end return{T or (
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end)(),c[2],c[1],d}end}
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
