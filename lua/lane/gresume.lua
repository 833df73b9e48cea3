--!df flags=allow-undeclared-keys
-- EMQ.GRESUME. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={n=nil,n=nil,n=nil,n=nil,
function(a,b)if#a~=6 then return redis.error_reply("ERR EMQ.GRESUME takes 6 keys")elseif#b~=1 then return redis.error_reply("ERR wrong number of arguments for 'EMQ.GRESUME' command")else local c=b[1]if not(#c>=1 and#c<=256)or string.find(c,"[{}%z]")then return redis.error_reply("ERR EMQ.GRESUME bad argument group")else c=a[6]if string.find(c,"^emq:{[^{}%z]*}:$")==nil or a[1]~=c.."paused"or a[2]~=c.."ring"or a[3]~=c.."glimit"or a[4]~=c.."gactive"or a[5]~=c.."wake"then return redis.error_reply("ERR EMQ.GRESUME keys do not match the wire-4 layout")end end end a=a[6]b=b[1]local c=S("HEXISTS",a.."meta","paused")~=1 local d=S("ZCARD",a.."g:"..b..":pending")>0 S("LLEN",a.."ring")S("HGET",a.."glimit",b)S("HGET",a.."gactive",b)S("ZCARD",a.."rest")if S("SREM",a.."paused",b)~=1 then return 1 end if d and (
function(a,b)return (
function(a,b)if S("SISMEMBER",a.."paused",b)==1 then return false end local c=S("HGET",a.."glimit",b)if not c then return true end local d=S("HGET",a.."gactive",b)return(not d and 0 or tonumber(d))<tonumber(c)end)(a,b)and not S("ZSCORE",a.."rest",b)end)(a,b)then d=false;(
function(a,b,c)if c<1024 then S("RPUSH",a.."ring",b)else (
function(a,b,c)local d=S("ZRANGE",a.."rest","-1","-inf","BYSCORE","REV","LIMIT","0","1","WITHSCORES")d=#d==0 and 0 or tonumber(d[2])+1 if d~=0 then s[2](a,b,c,d)elseif (
function()local a=redis.pcall("GET","{emq}:version")return type(a)=="string"and string.sub(a,1,9)=="echomq:3."end)()then (
function(a,b,c,d)a=a.."ring"if c==0 and d==#b and d<=400 then return S("RPUSH",a,unpack(b))end local e=0 for f=c+1,d do e=S("RPUSH",a,b[f])end return e end)(a,b,c,#b)else if not(S("EXISTS",a.."gindex:depths",a.."gindex:names")>0)and S("LLEN",a.."ring")<=1024 then S("ZADD",a.."gindex:depths",0,"{total}")S("ZADD",a.."gindex:names",0,"")S("ZADD",a.."gindex:depths",2,"{stage}",1024,"{cursor}")end;s[2](a,b,c,-99999999999999)end end)(a,{b},0)end end)(a,b,S("LLEN",a.."ring"))d=true if d or false then (
function(a,b)local c=a.."wake"if not b or S("EXISTS",c)==1 or S("EXISTS",a.."pending",a.."ring")==0 then return end if S("EXISTS",a.."meta",a.."rest")>0 and (
function(a)if redis.call("TYPE",a.."rest").ok=="zset"and (
function(a,b)local c=S("ZSCORE",a.."rest",b)return not c and 0 or tonumber(c)end)(a,"")>(T or s[3]())then return true end local b=S("HGET",a.."meta","concurrency")if b then b=b and s[4](b,0,9007199254740991)and tonumber(b)or 0 if b>0 and redis.call("TYPE",a.."active").ok=="zset"and S("ZCARD",a.."active")>=b then return true end end return false end)(a)then return end if S("EXISTS",c)==0 then S("LTRIM",c,0,62)S("LPUSH",c,"1")end end)(a,c)end end return 1 end,
__index=function(s,k)local f if k<=5 then if k<=3 then if k<=2 then
f=function(a,b,c,d)local e=(
function(a)return redis.call("TYPE",a.."gindex:depths").ok=="zset"and redis.call("TYPE",a.."gindex:names").ok=="zset"end)(a)local f={nil,nil,nil,nil}local g={nil,nil,nil,nil}for h=c,#b-1 do f[#f+1]=d+h-c f[#f+1]=b[h+1]if e and not S("ZSCORE",a.."gindex:depths",b[h+1])then g[#g+1]=b[h+1]end end;s[5](a.."rest",f)if#g>0 then (
function(a,b)local c={nil,nil,nil,nil}local d={nil,nil,nil,nil}local e={nil,nil,nil,nil}local f={nil,nil,nil,nil}local g={nil,nil,nil,nil}local h=0 for i,j in ipairs(b)do local k=a.."g:"..j..":pending"if c[k]~=true then c[k]=true local l=S("ZCARD",k)local m=s[6](a,j)h=h+(l-m)if l~=m then if m==0 then e[#e+1]=j end if m==0 or l<m then g[#g+1]=j end if l==0 then f[#f+1]=j else d[#d+1]=l d[#d+1]=j end end end end if#d+#f==0 then return false end d[#d+1]=s[6](a,"{total}")+h d[#d+1]="{total}";s[7](a.."gindex:depths",f);s[7](a.."gindex:names",f);s[5](a.."gindex:depths",d);(
function(a,b,c)if#c==1 then return S("ZADD",a,b,c[1])end local d={nil,nil,nil,nil}local e=0 local f=0 local g=#c-1 while g>=0 do d[e+1]=b d[e+2]=c[g+1]e=e+2 if e>=400 or g==0 then f=f+S("ZADD",a,unpack(d))d={nil,nil,nil,nil}e=0 end g=g-1 end return f end)(a.."gindex:names",0,e)if#g>0 and redis.call("TYPE",a.."gindex:ages").ok=="zset"then for i,j in ipairs(g)do (
function(a,b)local c=S("ZRANGE",a.."g:"..b..":pending",0,0)if#c==0 or not s[8](c[1])then S("ZREM",a.."gindex:ages",b)return end local d=s[9](a,c[1])local e=s[10](c[1],3,10)local f=math.floor(e/262144)c=1704067200000+f*923521+math.floor((e-f*262144)*923521/262144)c=c>d and c or d d=d>0 and d<=(T or s[3]())if d then e=false f=c for g,h in ipairs(S("ZRANGE",a.."g:"..b..":pending",0,9))do if not s[8](h)then d=f e=true break end local i=s[9](a,h)local j=s[10](h,3,10)local k=math.floor(j/262144)j=1704067200000+k*923521+math.floor((j-k*262144)*923521/262144)f=math.min(f,j>i and j or i)if i==0 then d=f e=true break end end if not e then d=f end end S("ZADD",a.."gindex:ages",d or c,b)end)(a,j)end end return true end)(a,g)end end else
f=function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end end else if k<=4 then
f=function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end else
f=function(a,b)local c=#b if c>0 and c<=400 then S("ZADD",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then S("ZADD",a,unpack(d))d={nil,nil,nil,nil}end end end end end else if k<=7 then if k<=6 then
f=function(a,b)local c=S("ZSCORE",a.."gindex:depths",b)return c and s[4](c,0,9007199254740991)and tonumber(c)or 0 end else
f=function(a,b)local c=#b if c>0 and c<=400 then S("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then S("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end end else if k<=8 then
f=function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end for b=1,11 do local c=string.byte(a,b+3)local d=string.byte("AzL8n0Y58m7",b)if c~=d then return c<d end end return true end else if k<=9 then
f=function(a,b)local c=0 for d,e in ipairs(S("HMGET",a.."job:"..b,"ready_at","due"))do if e and s[4](e,0,9007199254740991)then c=math.max(c,tonumber(e))end end return c end else
f=function(a,b,c)local d=0 for e=b,c-1 do d=d*62+((string.find("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz",string.sub(a,e+1,e+1),nil,true)or 0)-1)end return d end end end end end s[k]=f return f end}setmetatable(s,s)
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
