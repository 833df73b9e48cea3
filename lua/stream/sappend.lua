--!df flags=allow-undeclared-keys
-- EMQ.SAPPEND. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=2 then c="ERR EMQ.SAPPEND takes 2 keys"elseif#b<1 then c="ERR wrong number of arguments for 'EMQ.SAPPEND' command"elseif (
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end)(b[1])then local d=false local e=1 local f=0 local g while e<#b do f=f+1 if f>1000 or e+4>#b then g="record"d=true break end if not (
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end for b=1,11 do local c=string.byte(a,b+3)local d=string.byte("AzL8n0Y58m7",b)if c~=d then return c<d end end return true end)(b[e+1])or string.sub(b[e+1],1,3)~="EVT"then g="id"d=true break end if not s[2](b[e+2],1704067200000,3903090455551)then g="ms"d=true break end if not s[2](b[e+3],0,4194303)then g="tail"d=true break end if not s[2](b[e+4],0,1000)then g="count"d=true break end e=e+(4+2*(b[e+4]+0))end if not d then g=e>#b and"count"or""end if g~=""then c="ERR EMQ.SAPPEND bad argument "..g else d=a[2]if not (
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end)(d)or a[1]~=d.."stream:"..b[1]then c="ERR EMQ.SAPPEND keys do not match the wire-4 layout"else c=""end end else c="ERR EMQ.SAPPEND bad argument name"end if c~=""then return redis.error_reply(c)end local d=S("XREVRANGE",a[1],"+","-","COUNT",1)c=#d==0 and"0-0"or d[1][1]d=(string.find(c,"-",nil,true)or 0)-1 local e=""for f=0,d-1 do e=e..string.sub(c,f+1,f+1)end local f=""for g=d+1,#c-1 do f=f..string.sub(c,g+1,g+1)end c=s[2](e,0,3903090455550)and tonumber(e)or 0 d=s[2](f,0,4194304)and tonumber(f)or 4194304 local g={nil,nil,nil,nil}e=1 while e<#b do f=b[e+2]+0 local h=b[e+3]+0 local i=b[e+1]if f>c or f==c and h>d then c=f d=h else d=d+1 if d>=4194304 then c=c+1 d=0 end f=c-1704067200000 h=d local j=""for k=0,10 do local l=math.floor(f/62)local m=(f-l*62)*4194304+h f=l h=math.floor(m/62)l=m-h*62 j=string.sub("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz",l+1,l+1)..j end i="EVT"..j end local j={"id",i}f=e+4+2*(b[e+4]+0)for k=e+5,f do j[#j+1]=b[k]end S("XADD",a[1],string.format("%.0f",c).."-"..string.format("%.0f",d),unpack(j))g[#g+1]=i e=f end return g end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end a=a+0 return a>=b and a<=c end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
S=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
