--!df flags=allow-undeclared-keys
-- EMQ.GINDEX. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=a[2]local f=e.."gindex:depths"local g=e.."gindex:names"local h=d("LLEN",a[1])local i=s[3](e)local j=i and s[4](e,"{stage}")or 0 local k=s[5](e,j,i and s[4](e,"{cursor}")or 0)for l,m in ipairs(k.lanes)do if s[6](m)then d("ZCARD",e.."g:"..m..":pending")end end if not i then s[7](f,g)end local n=d("ZCARD",g)-1<h for l,m in ipairs(k.lanes)do if s[6](m)and s[16](e,m)then n=true end end local o=s[4](e,"{ready}")local p=s[4](e,"{passes}")local q=tonumber(k.cursor)if q==0 then j=j+1 end if o==1 and n then o=0 j=0 q=0 elseif j>=6 then o=1 j=0 p=p+1 end d("ZADD",f,j,"{stage}",q,"{cursor}",o,"{ready}",p,"{passes}")d("PEXPIRE",f,3600000)d("PEXPIRE",g,3600000)return{s[4](e,"{total}"),o,p}end,
function(a,b)if#a~=2 then return"ERR EMQ.GINDEX takes 2 keys"end if#b~=0 then return"ERR wrong number of arguments for 'EMQ.GINDEX' command"end local c=a[2]if not s[8](c)or a[1]~=c.."ring"then return"ERR EMQ.GINDEX keys do not match the wire-4 layout"end return""end,
function(a)return s[9](a.."gindex:depths")=="zset"and s[9](a.."gindex:names")=="zset"end,
function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[10](c,0,9007199254740991)and tonumber(c)or 0 end,
function(a,b,c)if b==1 then return s[11](a.."gindex:names",false,c)end if b==2 then return s[11](a.."ring",true,c)end return s[12](a,b==3 and"glimit"or(b==4 and"rate"or"paused"),s[13](c))end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a,b)if s.call("EXISTS",a,b)>0 then s.call("UNLINK",a,b)end s.call("ZADD",a,0,"{total}")s.call("ZADD",b,0,"")end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a)return redis.call("TYPE",a).ok end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a,b,c)local d=b and s.call("LLEN",a)or s.call("ZCARD",a)local e=c==0 and d or math.min(c,d)local f=math.max(0,e-100)local g=b and s.call("LRANGE",a,f,e-1)or s.call("ZRANGE",a,f,e-1)return{cursor=s[13](f),lanes=g,entries=g}end,
function(a,b,c)local d=s.call local e=a..b local f=b=="paused"local g=f and d("SSCAN",e,c,"COUNT",100)or d("HSCAN",e,c,"COUNT",100)local h=g[2]local i=#h local j=f and 1 or 2 local k={nil,nil,nil,nil}local l={nil,nil,nil,nil}for m=0,i-1,j do local n=b=="rate"and s[14](h[m+1])or h[m+1]if n~=""then k[#k+1]=n l[#l+1]=h[m+1]end end return{cursor=g[1],lanes=k,entries=l}end,
function(a)return string.format("%.0f",a)end,
function(a)return s[15](a,0)=="m"and string.sub(a,2)or""end,
function(a,b)return string.sub(a,b+1,b+1)end}
setmetatable(s,{__index=function(_,k)local f
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[4](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[4](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
