--!df flags=allow-undeclared-keys
-- EMQ.LANECOUNTS. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={n=nil,n=nil,n=nil,
function(a,b)local c if#a~=2 then c="ERR EMQ.LANECOUNTS takes 2 keys"elseif#b>1000 then c="ERR EMQ.LANECOUNTS bad argument group"else local d=false local e=0 while e<#b do if not (
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end)(b[e+1])then c="ERR EMQ.LANECOUNTS bad argument group"d=true break end e=e+1 end if not d then d=a[2]if not (
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end)(d)or a[1]~=d.."ring"then c="ERR EMQ.LANECOUNTS keys do not match the wire-4 layout"else c=""end end end if c~=""then return redis.error_reply(c)end c=a[2]local d=S("HGETALL",c.."meta")local e=c.."gheld"local f=S("EXISTS",c.."gexempt",e,e)c=0 e=false local g=false local h=false local i=false local j=false local k=f==1 or f==3 f=f>=2 for l=1,#d,2 do f=d[l]if f=="lane_ordered"then e=true elseif f=="lane_concurrency"then c=s[2](d[l+1],9007199254740991,0)elseif f=="lane_max"then g=d[l+1]elseif f=="lane_duration"then h=d[l+1]elseif f=="lane_burst"then i=d[l+1]elseif f=="fairness"then j=d[l+1]=="slots"end end local l={nil,nil,nil,nil}for m,n in ipairs(b)do d=a[2]local o=S("HGET",d.."gweight",n)local p=S("HGET",d.."glimit",n)f=not p and 0 or tonumber(p)g=S("SISMEMBER",d.."gordered",n)==1 or e and (
function(a,b)local c=s[3](a,b,true)if s[4](c,4)or s[4](c,1)then return false end local d=S("HGET",a.."glimit",b)return not d or d=="1"or S("HGET",a.."ginherited",b)==d end)(d,n)local q=S("ZSCORE",d.."rest",n)h=not q and 0 or tonumber(q)local r=S("ZCARD",d.."g:"..n..":pending")local t=S("HGET",d.."gactive",n)i=not t and 0 or tonumber(t)f=f~=0 and f if not f then local u=s[3](d,n,k)if u==0 then f=e and 1 or c elseif s[4](u,1)then f=0 else f=e and not s[4](u,4)and 1 or c end end j=not o and 1 or tonumber(o)local u=S("SISMEMBER",d.."paused",n)d=h<=0 and 0 or math.max(1,h-(T or (
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end)()))l[#l+1]=r l[#l+1]=i l[#l+1]=f l[#l+1]=j l[#l+1]=u l[#l+1]=g and 1 or 0 l[#l+1]=d end return l end,
__index=function(s,k)local f if k<=2 then
f=function(a,b,c)return a and (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end a=a+0 return a>=b and a<=c end)(a,0,b)and tonumber(a)or c end else if k<=3 then
f=function(a,b,c)if string.sub(b,1,1)=="@"or string.sub(b,1,7)=="repeat:"then return 15 end c=c and (
function(a,b)return s[2](S("ZSCORE",a.."gexempt",b),31,0)end)(a,b)or 0 if c<16 then return c end local d=s[2](S("HGET",a.."glimit",b),9007199254740991,0)local e if d==0 then e=true else local f=false for g,h in ipairs(S("ZRANGE",a.."g:"..b..":pending",0,(d<100 and d or 100)-1))do if (
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end for b=1,11 do local c=string.byte(a,b+3)local d=string.byte("AzL8n0Y58m7",b)if c~=d then return c<d end end return true end)(h)then local i=S("HGET",a.."job:"..h,"opts")if not i or string.find(i,"\"exclusive\":1",nil,true)==nil then e=true f=true break end end end if not f then e=false end end if e then return c-16 else return 15 end end else
f=function(a,b)return math.floor(a/b)~=2*math.floor(a/(2*b))end end end s[k]=f return f end}setmetatable(s,s)
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
S=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
