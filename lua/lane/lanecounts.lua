--!df flags=allow-undeclared-keys
-- EMQ.LANECOUNTS. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={n=nil,n=nil,n=nil,n=nil,
function(a,b)local c if#a~=2 then c="ERR EMQ.LANECOUNTS takes 2 keys"elseif#b>1000 then c="ERR EMQ.LANECOUNTS bad argument group"else local d=false local e=0 while e<#b do local f=b[e+1]if not(#f>=1 and#f<=256)or string.find(f,"[{}%z]")then c="ERR EMQ.LANECOUNTS bad argument group"d=true break end e=e+1 end if not d then d=a[2]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."ring"then c="ERR EMQ.LANECOUNTS keys do not match the wire-4 layout"else c=""end end end if c~=""then return redis.error_reply(c)end c=a[2]local d=(
function(a,b,c)a=c and S("EXISTS",a.."gexempt",a.."gheld",a.."gheld")or 0 local d={0,false,false,false,false,false,a==1 or a==3,a>=2}for e=1,#b,2 do a=b[e]if a=="lane_ordered"then d[3]=true elseif a=="lane_concurrency"then a=b[e+1]d[1]=a and s[3](a,0,9007199254740991)and tonumber(a)or 0 elseif a=="lane_max"then d[2]=b[e+1]elseif a=="lane_duration"then d[4]=b[e+1]elseif a=="lane_burst"then d[5]=b[e+1]elseif a=="fairness"then d[6]=b[e+1]=="slots"end end return d end)(c,S("HGETALL",c.."meta"),true)local e={nil,nil,nil,nil}for f,g in ipairs(b)do c=a[2]local h=S("HGET",c.."gweight",g)local i=S("HGET",c.."glimit",g)i=not i and 0 or tonumber(i)local j=S("SISMEMBER",c.."gordered",g)==1 or d[3]and (
function(a,b,c)if math.floor(c/4)~=2*math.floor(c/8)or math.floor(c/1)~=2*math.floor(c/2)then return false end local d=S("HGET",a.."glimit",b)return not d or d=="1"or S("HGET",a.."ginherited",b)==d end)(c,g,s[2](c,g,true))local k=(
function(a,b)local c=S("ZSCORE",a.."rest",b)return not c and 0 or tonumber(c)end)(c,g)local l=S("ZCARD",c.."g:"..g..":pending")local m=S("HGET",c.."gactive",g)m=not m and 0 or tonumber(m)i=i~=0 and i or (
function(a,b)if b==0 then return a[3]and 1 or a[1]end if math.floor(b/1)~=2*math.floor(b/2)then return 0 end if a[3]and math.floor(b/4)==2*math.floor(b/8)then return 1 else return a[1]end end)(d,s[2](c,g,d[7]))h=not h and 1 or tonumber(h)local n if S("SISMEMBER",c.."paused",g)==1 then n=1 else n=0 end c=k<=0 and 0 or math.max(1,k-(T or (
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end)()))e[#e+1]=l e[#e+1]=m e[#e+1]=i e[#e+1]=h e[#e+1]=n e[#e+1]=j and 1 or 0 e[#e+1]=c end return e end,
__index=function(s,k)local f if k<=2 then
f=function(a,b,c)if (
function(a)local b=string.sub(a,1,1)return b=="@"or b=="r"and string.sub(a,1,7)=="repeat:"end)(b)then return 15 end c=c and (
function(a,b)local c=S("ZSCORE",a.."gexempt",b)return c and s[3](c,0,31)and tonumber(c)or 0 end)(a,b)or 0 if c<16 then return c end local d=S("HGET",a.."glimit",b)d=d and s[3](d,0,9007199254740991)and tonumber(d)or 0 local e if d==0 then e=true else local f=false for g,h in ipairs(S("ZRANGE",a.."g:"..b..":pending",0,(d<100 and d or 100)-1))do if (
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end for b=1,11 do local c=string.byte(a,b+3)local d=string.byte("AzL8n0Y58m7",b)if c~=d then return c<d end end return true end)(h)and not (
function(a)return a and string.find(a,"\"exclusive\":1",nil,true)~=nil end)(S("HGET",a.."job:"..h,"opts"))then e=true f=true break end end if not f then e=false end end if e then return c-16 else return 15 end end else
f=function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end end s[k]=f return f end}setmetatable(s,s)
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
