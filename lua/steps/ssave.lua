--!df flags=allow-undeclared-keys
-- EMQ.SSAVE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=a[1]local f=e..":steps"local g=d("HMGET",e,"attempts","state","steps","cancel","stalled","deferred")if g[0+1]==false then return redis.error_reply("EMQSTALE job gone")end if not s[3](g[0+1],b[2])then return redis.error_reply("EMQSTALE step token mismatch")end if g[1+1]~="active"then return redis.error_reply("EMQSTATE job is not active")end local h={s[4](),g[3+1]}if g[2+1]==false then s[14](e)elseif s[5](d("HGET",f,"writes"))>=(b[3]+0)then return h end if d("HDEL",e,"stalled")==1 then d("HSET",e,"deferred",s[6](g[5+1])+s[6](g[4+1]))end if not s[7](g[2+1])then d("HSET",e,"steps","started","suspended","1")end local i={"writes",b[3]}local j=#b for k=3,j-1,2 do if b[k+2]==""then s[15](f,b[k+1])else i[#i+1]=b[k+1]i[#i+1]=b[k+2]end end s[8](f,i)return h end,
function(a,b)if#a~=2 then return"ERR EMQ.SSAVE takes 2 keys"end if#b<3 then return"ERR wrong number of arguments for 'EMQ.SSAVE' command"end if not s[9](b[2],0,9007199254740991)then return"ERR EMQ.SSAVE bad argument token"end if not s[9](b[3],1,9007199254740991)then return"ERR EMQ.SSAVE bad argument write"end local c=s[10](b,3)if c~=""then return"ERR EMQ.SSAVE bad argument "..c end local d=a[2]if not s[11](d)or a[1]~=d.."job:"..b[1]then return"ERR EMQ.SSAVE keys do not match the wire-4 layout"end return""end,
function(a,b)return b~="0"and a==b end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a)return a~=false and s[9](a,0,9007199254740991)and tonumber(a)or 0 end,
function(a)return a==false and 0 or tonumber(a)end,
function(a)return a~=false and a~="messages"end,
function(a,b)local c=#b if c>0 and c<=400 then s.call("HSET",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("HSET",a,unpack(d))d={nil,nil,nil,nil}end end end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a,b)local c=#a if c-b>1000*2 then return"changes"end for d=b,c-1,2 do if d+1==c or not s[12](a[d+1],a[d+2])then return"changes"end end return""end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a,b)local c=string.sub(a,1,2)if c=="s:"then return s[13](string.sub(a,3))end if a=="cancelled"or a=="escaped"then return true end if a=="epoch"then return s[9](b,0,9007199254740991)end return b==""and(c=="m:"or a=="retry"or a=="from"or a=="due"or a=="busy")end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end}
setmetatable(s,{__index=function(_,k)local f if k<=14 then
f=function(a)s[16](a)if s.call("EXISTS",a..":dependencies")==0 then s.call("SET",a..":dependencies",0)end end else if k<=15 then
f=function(a,b)local c if string.sub(b,1,2)=="m:"then c=s.call("HGET",a,b)else c=false end local d=c s.call("HDEL",a,b)if d==false then return end s.call("HINCRBY",a,"buffered",-1)s.call("HINCRBY",a,"buffered_bytes",0-#d)end else
f=function(a)s.call("DEL",a..":steps",a..":sent")end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
