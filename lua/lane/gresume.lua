--!df flags=allow-undeclared-keys
-- EMQ.GRESUME. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,instant=false,instant=false,
function(a,b)local c repeat if#a~=6 then c="ERR EMQ.GRESUME takes 6 keys"break end if#b~=1 then c="ERR wrong number of arguments for 'EMQ.GRESUME' command"break end do local d=b[1]if not(#d>=1 and#d<=256 and not string.find(d,"[{}%z]"))then c="ERR EMQ.GRESUME bad argument group"break end end local d=a[6]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."paused"or a[2]~=d.."ring"or a[3]~=d.."glimit"or a[4]~=d.."gactive"or a[5]~=d.."wake"then c="ERR EMQ.GRESUME keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=a[6]local f=b[1]local g=s.call("HEXISTS",e.."meta","paused")==0 local h=d("ZCARD",e.."g:"..f..":pending")>0 d("LLEN",a[2])d("HGET",a[3],f)d("HGET",a[4],f)d("ZCARD",e.."rest")if d("SREM",a[1],f)==0 then return 1 end if h and (
function(a,b)return (
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end)(a,b)and not(s.call("ZSCORE",a.."rest",b)~=false)end)(e,f)then (
function(a,b)local c=s.call("RPUSH",a.."ring",b)if c>1000 then (
function(a,b,c)local d=s.call local e=#b if c-e<=1000 then do if d("EXISTS",a.."gindex:depths",a.."gindex:names")==0 then do (
function(a)s.call("ZADD",a.."gindex:depths",0,"{total}")s.call("ZADD",a.."gindex:names",0,"")end)(a)d("ZADD",a.."gindex:depths",2,"{stage}",1000,"{cursor}")end end end end local f=(
function(a)do local b=a.."gindex:depths"local c=redis.call("TYPE",b).ok=="zset"if c then local d=a.."gindex:names"c=redis.call("TYPE",d).ok=="zset"end return c end end)(a)local g=(
function(a)local b=s.call("ZRANGE",a.."gindex:places",-1,-1,"WITHSCORES")do local c=#b==0 and 0 if not c then local d=b[2]c=math.floor(tonumber(d)*1+0.5)+1 end return c end end)(a)local h={nil,nil,nil,nil}local i={nil,nil,nil,nil}for j=math.max(0,e+1000-c),e-1 do h[#h+1]=g+j h[#h+1]=b[j+1]if f and d("ZSCORE",a.."gindex:depths",b[j+1])==false then i[#i+1]=b[j+1]end end;(s[2]or s.create(2))(a.."gindex:places",h)if#i>0 then (
function(a,b)local c={nil,nil,nil,nil}local d={nil,nil,nil,nil}local e={nil,nil,nil,nil}local f={nil,nil,nil,nil}local g=0 for h,i in ipairs(b)do local j=a.."g:"..i..":pending"if c[j]~=true then c[j]=true local k=s.call("ZCARD",j)local l=(s[3]or s.create(3))(a,i)if k<l then f[#f+1]=i elseif k>l then g=g+(k-l)d[#d+1]=k d[#d+1]=i if l==0 then e[#e+1]=i end end end end for h,i in ipairs(f)do (
function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=(s[3]or s.create(3))(a,b)if d==e then return end local f=a.."gindex:depths"local g=(s[3]or s.create(3))(a,"{total}")+d-e if d==0 then c("ZADD",f,g,"{total}")c("ZREM",f,b)c("ZREM",a.."gindex:names",b)else c("ZADD",f,d,b,g,"{total}")end if e==0 then c("ZADD",a.."gindex:names",0,b)end do local h=e==0 or d<e if h then local i=a.."gindex:ages"h=redis.call("TYPE",i).ok=="zset"end if h then (s[4]or s.create(4))(a,b)end end end)(a,i)end if g==0 then return#f>0 end d[#d+1]=(s[3]or s.create(3))(a,"{total}")+g d[#d+1]="{total}";(s[2]or s.create(2))(a.."gindex:depths",d)if#e==0 then return true end;(
function(a,b,c)if#c==1 then return s.call("ZADD",a,b,c[1])end local d={nil,nil,nil,nil}local e=0 local f=0 do local g=#c-1 while g>=0 do d[e+1]=b d[e+2]=c[g+1]e=e+2 if e>=400 or g==0 then f=f+s.call("ZADD",a,unpack(d))d={nil,nil,nil,nil}e=0 end g=g-1 end end return f end)(a.."gindex:names",0,e)do local h=a.."gindex:ages"if redis.call("TYPE",h).ok=="zset"then for i,j in ipairs(e)do (s[4]or s.create(4))(a,j)end end end return true end)(a,i)end end)(a,{b},c)end return c end)(e,f);(
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if s.call("EXISTS",a.."meta",a.."rest")>0 and (
function(a)do local b repeat do local c=a.."rest"b=redis.call("TYPE",c).ok=="zset"and (
function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end)(a,"")>(s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)())break end until true if b then return true end end local b=s.call("HGET",a.."meta","concurrency")if b~=false and (
function(a,b)local c=(
function(a,b,c)return a~=false and (s[5]or s.create(5))(a,0,b)and tonumber(a)or c end)(b,9007199254740991,0)do local d=c>0 if d then local e=a.."active"d=redis.call("TYPE",e).ok=="zset"end return d and s.call("ZCARD",a.."active")>=c end end)(a,b)then return true end return false end)(a)then return end;(
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end)(d)end)(e,g)end return 1 end,
create=function(k)local f if k<=3 then if k<=2 then
f=function(a,b)local c={nil,nil,nil,nil}local d=#b if d>0 and d<=400 then s.call("ZADD",a,unpack(b))return end for e=0,d-1 do c[#c+1]=b[e+1]if#c>=400 or e==d-1 then s.call("ZADD",a,unpack(c))c={nil,nil,nil,nil}end end end else
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and (s[5]or s.create(5))(c,0,9007199254740991)and tonumber(c)or 0 end end else if k<=4 then
f=function(a,b)local c=s.call local d=c("ZRANGE",a.."g:"..b..":pending",0,0)if#d==0 or not (
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end local b="AzL8n0Y58m7"for c=1,11 do local d,e=string.byte(a,c+3),string.byte(b,c)if d~=e then return d<e end end return true end)(d[1])then c("ZREM",a.."gindex:ages",b)return end do local e=a.."gindex:ages"local f=d[1]local g do local h=0 for i=3,10-1 do h=h*62+((string.find("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz",string.sub(f,i+1,i+1),nil,true)or 0)-1)end local i=math.floor(h/262144)g=1704067200000+i*923521+math.floor((h-i*262144)*923521/262144)end c("ZADD",e,math.max(g,(
function(a,b)local c=0 for d,e in ipairs(s.call("HMGET",a.."job:"..b,"ready_at","due"))do if e~=false and (s[5]or s.create(5))(e,0,9007199254740991)then c=math.max(c,tonumber(e))end end return c end)(a,d[1])),b)end end else
f=function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end end end s[k]=f return f end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
