--!df flags=allow-undeclared-keys
-- EMQ.LANECOUNTS. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={n=nil,n=nil,n=nil,
function(a,b)local c if#a~=2 then c="ERR EMQ.LANECOUNTS takes 2 keys"elseif#b>1000 then c="ERR EMQ.LANECOUNTS bad argument group"else local d=false local e=0 while e<#b do local f=b[e+1]if not(#f>=1 and#f<=256)or string.find(f,"[{}%z]")then c="ERR EMQ.LANECOUNTS bad argument group"d=true break end e=e+1 end if not d then d=a[2]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."ring"then c="ERR EMQ.LANECOUNTS keys do not match the wire-4 layout"else c=""end end end if c~=""then return redis.error_reply(c)end c=a[2]local d=S("HGETALL",c.."meta")c=S("EXISTS",c.."gexempt",c.."gheld",c.."gheld")or 0 local e=0 local f=false local g=false local h=false local i=false local j=false local k=c==1 or c==3 c=c>=2 for l=1,#d,2 do c=d[l]if c=="lane_ordered"then f=true elseif c=="lane_concurrency"then c=d[l+1]e=c and s[2](c,0,9007199254740991)and tonumber(c)or 0 elseif c=="lane_max"then g=d[l+1]elseif c=="lane_duration"then h=d[l+1]elseif c=="lane_burst"then i=d[l+1]elseif c=="fairness"then j=d[l+1]=="slots"end end local l={nil,nil,nil,nil}for m,n in ipairs(b)do c=a[2]local o=S("HGET",c.."gweight",n)local p=S("HGET",c.."glimit",n)d=not p and 0 or tonumber(p)g=S("SISMEMBER",c.."gordered",n)==1 or f and (
function(a,b)local c=s[3](a,b,true)if math.floor(c/4)~=2*math.floor(c/8)or math.floor(c/1)~=2*math.floor(c/2)then return false end local d=S("HGET",a.."glimit",b)return not d or d=="1"or S("HGET",a.."ginherited",b)==d end)(c,n)local q=S("ZSCORE",c.."rest",n)h=not q and 0 or tonumber(q)local r=S("ZCARD",c.."g:"..n..":pending")local t=S("HGET",c.."gactive",n)i=not t and 0 or tonumber(t)d=d~=0 and d if not d then local u=s[3](c,n,k)if u==0 then d=f and 1 or e elseif math.floor(u/1)~=2*math.floor(u/2)then d=0 elseif f and math.floor(u/4)==2*math.floor(u/8)then d=1 else d=e end end j=not o and 1 or tonumber(o)if S("SISMEMBER",c.."paused",n)==1 then o=1 else o=0 end c=h<=0 and 0 or math.max(1,h-(T or (
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end)()))l[#l+1]=r l[#l+1]=i l[#l+1]=d l[#l+1]=j l[#l+1]=o l[#l+1]=g and 1 or 0 l[#l+1]=c end return l end,
__index=function(s,k)local f if k<=2 then
f=function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end else
f=function(a,b,c)local d=string.sub(b,1,1)if d=="@"or d=="r"and string.sub(b,1,7)=="repeat:"then return 15 end c=c and (
function(a,b)local c=S("ZSCORE",a.."gexempt",b)return c and s[2](c,0,31)and tonumber(c)or 0 end)(a,b)or 0 if c<16 then return c end local e=S("HGET",a.."glimit",b)d=e and s[2](e,0,9007199254740991)and tonumber(e)or 0 if d==0 then e=true else local f=false for g,h in ipairs((
function(a,b,c)return S("ZRANGE",a.."g:"..b..":pending",0,c-1)end)(a,b,d<100 and d or 100))do if (
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end for b=1,11 do local c=string.byte(a,b+3)local d=string.byte("AzL8n0Y58m7",b)if c~=d then return c<d end end return true end)(h)then local i=S("HGET",a.."job:"..h,"opts")if not i or string.find(i,"\"exclusive\":1",nil,true)==nil then e=true f=true break end end end if not f then e=false end end if e then return c-16 else return 15 end end end s[k]=f return f end}setmetatable(s,s)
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
