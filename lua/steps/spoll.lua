--!df flags=allow-undeclared-keys
-- EMQ.SPOLL. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=2 then c="ERR EMQ.SPOLL takes 2 keys"elseif#b<2 then c="ERR wrong number of arguments for 'EMQ.SPOLL' command"elseif not s[2](b[2],0,9007199254740991)then c="ERR EMQ.SPOLL bad argument seen"elseif#b>1002 then c="ERR EMQ.SPOLL bad argument children"else local d=a[2]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."job:"..b[1]then c="ERR EMQ.SPOLL keys do not match the wire-4 layout"else c=""end end if c~=""then return redis.error_reply(c)end a=a[1]local d=S("HMGET",a,"state","cancel","steps")if not d[1]then return-1 end if d[3]then c=S("HMGET",a..":steps","version","sent")else c={false,false}end local e=b[2]+0 local f=s[3](c[2],0)local g={nil,nil,nil,nil}for h=math.max(e,f-1000),f-1 do local i="m:"..string.format("%.0f",h+1)local j=S("HGET",a..":steps",i)if j then g[#g+1]=i g[#g+1]=j end end e=T or (
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end)()d=d[2]local h=s[3](c[1],0)local i={nil,nil,nil,nil}for j=3,#b do local k=S("HGET",a..":processed",b[j])if k then c=k else c=S("HGET",a..":unsuccessful",b[j])end if c then i[#i+1]=b[j]i[#i+1]=not k and"failed"or"done"i[#i+1]=c end end return{e,d,h,g,i}end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end,
function(a,b)return a and s[2](a,0,9007199254740991)and tonumber(a)or b end}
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
