--!df flags=allow-undeclared-keys
-- EMQ.DTRIM. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={n=nil,n=nil,n=nil,n=nil,
function(a,b)if#a~=2 then return redis.error_reply("ERR EMQ.DTRIM takes 2 keys")elseif#b~=1 then return redis.error_reply("ERR wrong number of arguments for 'EMQ.DTRIM' command")elseif b[1]~="spare"and b[1]~="trim"and b[1]~="report"then return redis.error_reply("ERR EMQ.DTRIM bad argument mode")else local c=a[1]if string.find(c,"^emq:{[^{}%z]*}:$")==nil or a[2]~=c.."dead"then return redis.error_reply("ERR EMQ.DTRIM keys do not match the wire-4 layout")end end b=b[1]=="trim"if b then a=a[1]S("ZCARD",a.."tokens")S("ZCARD",a.."expiry")local c if (
function()local a=redis.pcall("GET","{emq}:version")return type(a)=="string"and string.sub(a,1,9)=="echomq:3."end)()then c=0 else c=S("ZCARD",a.."dead")-S("ZCARD",a.."gindex:cancelled")-10000 end local d=s[2](a,"spared_by_default")c=math.min(c,S("ZCOUNT",a.."dead","-inf",(T or s[5]())-604800000))or c if d>=c then b=0 else local e={nil,nil,nil,nil}local f={nil,nil,nil,nil}local g=""local h=true local i=S("ZRANGE",a.."dead",d,math.min(c,d+125)-1)c=#i local j=0 while j<c and#f<100 do local k=i[j+1]if (
function(a,b,c)if not(s[3](S("ZSCORE",a.."ttl",b),9007199254740991)<=(T or s[5]()))then return false end for d,e in ipairs(c)do if e==b then return false end end return true end)(a,k,e)then h=false elseif not (
function(a,b)local c=S("HMGET",a,"clean_up","kept","opts","holds_lane")a=c[1]a=a and a~="done"or c[4]~=false if not a then a=b if a then a=c[2]~=false if not a then b=c[3]a=(
function(a)if a=="true"then return 0 end if a=="false"then return 9007199254740991 end if s[4](a,0,9007199254740991)then return tonumber(a)end if s[6](a,"age")==""then return s[9](a,"count",9007199254740991,-1)end if s[9](a,"age",9007199254740991,0)<1 then return-1 end return s[9](a,"count",9007199254740991,9007199254740991)end)(s[6](b or"","removeOnFail"))>10000 end end end return a end)(a.."job:"..k,true)then f[#f+1]=k elseif h then g=k d=d+1 end j=j+1 end local k={{nil,nil,nil,nil},{[1]=f,[2]=(
function(a,b)local c={nil,nil,nil,nil}for d,e in ipairs(b)do local f=S("HMGET",a.."job:"..e,"dedup","alias","pointer")if f[1]then s[7](a,c,f[2],e);s[7](a,c,f[3],e)end end return c end)(a,f)},"spared_by_default",g,d}if k then local l=s[2](a,"spared_by_default")if k[4]~=""then S("HDEL",a.."job:"..k[4],"maxmemory")end;(
function(a,b)(
function(a,b,c)if#c[1]==0 then return end;s[8](a..b,c[1])if b=="dead"then s[8](a.."gindex:cancelled",c[1])end;s[8](a.."expiry",c[1])local d={nil,nil,nil,nil}for e,f in ipairs(c[1])do local g=a.."job:"..f d[#d+1]=b=="dead"and (
function(a,b)if not b or not s[4](b,1,9007199254740991)then return 0 end S("ZCARD",a.."tokens")return math.min(tonumber(b),134217727)end)(a,S("HGET",g,"attempts"))or 0;(
function(a,b,c)if S("DEL",a,b,a..":logs",a..":lock",a..":dependencies",a..":processed",a..":failed",a..":unsuccessful",a..":children",a..":parents")>1 and c then S("DEL",a..":steps",a..":sent",a..":states")end end)(g,g,true)end;(
function(a,b,c)a=a.."tokens"local d=0 for e=1,#b do if c[e]>0 then S("ZADD",a,math.floor((T or s[5]())/60000)*134217728+c[e],b[e])d=d+1 end end if d==0 then return end b=S("ZCARD",a)-10000 if b>0 then S("ZREMRANGEBYRANK",a,0,b-1)end S("PEXPIRE",a,86400000)end)(a,c[1],d);(
function(a,b)local c=#b if c>0 and c<=400 then return S(a,unpack(b))end local d=0 if c>0 then for e,f in ipairs(s[10](b))do d=d+S(a,unpack(f))end end return d end)("DEL",c[2])end)(a,"dead",b[2]);s[8](a.."gindex:cancelled",b[1])if b[4]~=""then local c=b[3]local d=b[4]b=b[5]a=a.."metrics:failed"if redis.call("TYPE",a).ok=="hash"then S("HSET",a,c,d..string.format("%.0f",b))end end end)(a,k)b=#k[2][1]+s[2](a,"spared_by_default")-l else b=0 end end end return{b or 0,0}end,
function(a,b)local c=a.."metrics:failed"b=redis.call("TYPE",c).ok=="hash"and S("HGET",c,b)if not b or#b<=14 then return 0 end local d=string.sub(b,1,14)local e=s[3](string.sub(b,15,#b),0)local f=S("ZRANGE",a.."dead",e-1,e-1)if#f>0 and f[1]==d then return e end local g=S("ZSCORE",a.."dead",d)if g then b=S("ZCOUNT",a.."dead","-inf","("..g)else b=0 end return b<e and b or 0 end,
function(a,b)return a and s[4](a,0,9007199254740991)and tonumber(a)or b end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end,
__index=function(s,k)local f if k<=7 then if k<=5 then
f=function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end else if k<=6 then
f=function(a,b)b="\""..b.."\""if string.find(a,b,nil,true)==nil then return""end local c=0 local d=false local e=false local f=false local g=""for h=0,math.min(#a,65536)-1 do local i=string.sub(a,h+1,h+1)if not d and c==1 and(i==":"or i==","or i=="}")then if f then return g end f=i==":"and g==b g=""elseif c>0 and#g<256 and(d or i~=" "and i~="\n"and i~="\r"and i~="\t")then g=g..i end if e then e=false elseif i=="\""then d=not d elseif d then e=i=="\\"elseif i=="{"or i=="["then c=c+1 else c=c+((i=="}"or i=="]")and-1 or 0)end end return""end else
f=function(a,b,c,d)local e=(
function(a,b,c)if not b or b==""then return""end a=a.."de:"..b return S("GET",a)==c and a or""end)(a,c,d)if e~=""then b[#b+1]=e end end end end else if k<=8 then
f=function(a,b)if#b>400 then for c,d in ipairs(s[10](b))do S("ZREM",a,unpack(d))end elseif#b>0 then S("ZREM",a,unpack(b))end end else if k<=9 then
f=function(a,b,c,d)local e=s[6](a,b)if e==""then return d end return s[4](e,0,c)and tonumber(e)or-1 end else
f=function(a)local b={nil,nil,nil,nil}local c=#a local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=a[e+1]if#d>=400 or e==c-1 then b[#b+1]=d d={nil,nil,nil,nil}end end return b end end end end s[k]=f return f end}setmetatable(s,s)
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
