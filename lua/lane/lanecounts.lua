--!df flags=allow-undeclared-keys
-- EMQ.LANECOUNTS. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,instant=false,instant=false,
function(a,b)local c repeat local d if#a~=2 then c="ERR EMQ.LANECOUNTS takes 2 keys"break end if#b>1000 then c="ERR EMQ.LANECOUNTS bad argument group"break end do local e=0 while e<#b do do local f=b[e+1]if not(#f>=1 and#f<=256 and not string.find(f,"[{}%z]"))then c="ERR EMQ.LANECOUNTS bad argument group"d=true break end end e=e+1 end if d then break end end local e=a[2]if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=e.."ring"then c="ERR EMQ.LANECOUNTS keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d do local e=a[2]d=(
function(a,b)local c=a.."gheld"local d=s.call("EXISTS",a.."gexempt",c,c)local e={0,false,false,false,false,false,d==1 or d==3,d>=2}local f=#b for g=0,f-1,2 do local h=b[g+1]if h=="lane_ordered"then e[2]=true elseif h=="lane_concurrency"then e[1]=(s[2]or s.create(2))(b[g+2],9007199254740991,0)elseif h=="lane_max"then e[3]=b[g+2]elseif h=="lane_duration"then e[4]=b[g+2]elseif h=="lane_burst"then e[5]=b[g+2]elseif h=="fairness"then e[6]=b[g+2]=="slots"end end return e end)(e,s.call("HGETALL",e.."meta"))end local e={nil,nil,nil,nil}for f,g in ipairs(b)do local h=(
function(a,b,c)local d=s.call local e=d("HGET",a.."gweight",b)local f do local g=d("HGET",a.."glimit",b)f=g==false and 0 or tonumber(g)end local g=s.call("SISMEMBER",a.."gordered",b)==1 or c[2]and (
function(a,b)local c=(s[3]or s.create(3))(a,b,true)if math.floor(c/4)~=2*math.floor(c/(2*4))or math.floor(c/1)~=2*math.floor(c/(2*1))then return false end local d=s.call("HGET",a.."glimit",b)return d==false or d=="1"or s.call("HGET",a.."ginherited",b)==d end)(a,b)local h=(
function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end)(a,b)do local i=d("ZCARD",a.."g:"..b..":pending")local j=d("HGET",a.."gactive",b)return{[4]=i,[1]=j==false and 0 or tonumber(j),[3]=f~=0 and f or (
function(a,b)if b==0 then return a[2]and 1 or a[1]end if math.floor(b/1)~=2*math.floor(b/(2*1))then return 0 end return a[2]and not(math.floor(b/4)~=2*math.floor(b/(2*4)))and 1 or a[1]end)(c,(s[3]or s.create(3))(a,b,c[7])),[2]=e==false and 1 or tonumber(e),[5]=d("SISMEMBER",a.."paused",b),[6]=g and 1 or 0,[7]=h<=0 and 0 or math.max(1,h-(s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)()))}end end)(a[2],g,d)e[#e+1]=h[4]e[#e+1]=h[1]e[#e+1]=h[3]e[#e+1]=h[2]e[#e+1]=h[5]e[#e+1]=h[6]e[#e+1]=h[7]end return e end,
create=function(k)local f if k<=2 then
f=function(a,b,c)return a~=false and (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end)(a,0,b)and tonumber(a)or c end else
f=function(a,b,c)local d=s.call if (
function(a)return string.sub(a,1,1)=="@"or string.sub(a,1,7)=="repeat:"end)(b)then return 15 end local e=c and (
function(a,b)return (s[2]or s.create(2))(s.call("ZSCORE",a.."gexempt",b),31,0)end)(a,b)or 0 if e<16 then return e end do local f repeat local g local h=(s[2]or s.create(2))(d("HGET",a.."glimit",b),9007199254740991,0)if h==0 then f=true break end for i,j in ipairs(d("ZRANGE",a.."g:"..b..":pending",0,(h<100 and h or 100)-1))do if (
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end local b="AzL8n0Y58m7"for c=1,11 do local d,e=string.byte(a,c+3),string.byte(b,c)if d~=e then return d<e end end return true end)(j)and not (
function(a)return a~=false and(string.find(a,"\"exclusive\":1",nil,true)or 0)-1>=0 end)(d("HGET",a.."job:"..j,"opts"))then f=true g=true break end end if g then break end f=false until true return f and e-16 or 15 end end end s[k]=f return f end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
