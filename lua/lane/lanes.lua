--!df flags=allow-undeclared-keys
-- EMQ.LANES. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,instant=false,instant=false,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.LANES takes 2 keys"break end if#b~=2 then c="ERR wrong number of arguments for 'EMQ.LANES' command"break end do local d=b[1]~=""if d then local e=b[1]d=not(#e>=1 and#e<=256 and not string.find(e,"[{}%z]"))end if d then c="ERR EMQ.LANES bad argument cursor"break end end if not (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end)(b[2],1,1000)then c="ERR EMQ.LANES bad argument n"break end local d=a[2]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."ring"then c="ERR EMQ.LANES keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=a[2]local e=(
function(a)local b=s.call("LLEN",a.."ring")return{[1]=b,[2]=b+s.call("ZCOUNT",a.."rest","-inf","-1")}end)(d)local f=e[2]local g do local h=b[1]==""and 0 if not h then local i=b[1]local j repeat local k if (
function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c~=false and string.sub(c,1,1)=="-"end)(d,i)then k=s.call("ZRANK",d.."rest",i)else k=false end local l=k if l~=false then j=e[1]+l break end local m=s.call("LPOS",d.."ring",i,"COUNT",1)j=#m==0 and-1 or m[1]until true h=j+1 end g=h end if g==0 and b[1]~=""then return{nil,nil,nil,nil}end local h=g+math.min(b[2]+0,f)local i={f}for j,k in ipairs((s[2]or s.create(2))(d,e,g,h<f and h or f))do i[#i+1]=k end for j,k in ipairs((s[2]or s.create(2))(d,e,0,h-f))do i[#i+1]=k end return i end,
create=function(k)local f
f=function(a,b,c,d)local e=b[1]local f={nil,nil,nil,nil}if c<(d<e and d or e)then for g,h in ipairs(s.call("LRANGE",a.."ring",c,d-1))do f[#f+1]=h end end if d>(c>e and c or e)then local g=s.call("ZRANGE",a.."rest",math.max(0,c-e),d-e-1)for h,i in ipairs(g)do f[#f+1]=i end end return f end s[k]=f return f end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
