--!df flags=allow-undeclared-keys
-- EMQ.LANES. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.LANES takes 2 keys"break end if#b~=2 then c="ERR wrong number of arguments for 'EMQ.LANES' command"break end do local d=b[1]~=""if d then local e=b[1]d=not(#e>=1 and#e<=256 and not string.find(e,"[{}%z]"))end if d then c="ERR EMQ.LANES bad argument cursor"break end end if not (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end)(b[2],1,1000)then c="ERR EMQ.LANES bad argument n"break end local d=a[2]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."ring"then c="ERR EMQ.LANES keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=a[1]local f=b[2]+0 local g=d("LLEN",e)local h=-1 if b[1]~=""then local i=(
function(a,b,c)local d=a.."ring"local e=s.call("LLEN",d)if e>1000 then local f=(
function(a,b,c)local d=s.call("ZREVRANK",b,c)if d==false then return 0 end local e=s.call("LRANGE",a,-1-d,-1-d)return#e>0 and e[1]==c and-1-d or 0 end)(d,a.."gindex:places",b)local g=f<0 and e+f or (
function(a,b,c)if not (
function(a,b)local c=s.call local d=a.."gindex:places"local e=b-c("ZCARD",d)if e<0 or e>1000 then return false end return c("LRANGE",a.."ring",e,e)[1]==c("ZRANGE",d,0,0)[1]end)(a,c)then return-2 end local d=s.call("LPOS",a.."ring",b,"COUNT",1,"MAXLEN",1000)if#d>0 then return d[1]end return s.call("ZSCORE",a.."gindex:places",b)==false and-1 or-2 end)(a,b,e)if g>=0 then return{g}end if g==-1 then return{nil,nil,nil,nil}end end return s.call("LPOS",d,b,"COUNT",c)end)(a[2],b[1],1)if#i==0 then return{nil,nil,nil,nil}end h=i[1]end local i=f<g and f or g local j={g}if i==0 then return j end for k,l in ipairs(d("LRANGE",e,h+1,math.min(h+i,g-1)))do j[#j+1]=l end local k=i+1-#j if k>0 then for l,m in ipairs(d("LRANGE",e,0,k-1))do j[#j+1]=m end end return j end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
