--!df flags=allow-undeclared-keys
-- EMQ.FPAGE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s.call local d repeat if#a~=2 then d="ERR EMQ.FPAGE takes 2 keys"break end if#b~=4 then d="ERR wrong number of arguments for 'EMQ.FPAGE' command"break end if b[2]~="open"and b[2]~="failed"and b[2]~="ignored"and b[2]~="forgotten"and b[2]~="done"then d="ERR EMQ.FPAGE bad argument state"break end if not s[2](b[3],0,9007199254740991)then d="ERR EMQ.FPAGE bad argument offset"break end if not s[2](b[4],1,500)then d="ERR EMQ.FPAGE bad argument limit"break end local e=a[2]if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=e.."job:"..b[1]then d="ERR EMQ.FPAGE keys do not match the wire-4 layout"break end d=""until true if d~=""then return redis.error_reply(d)end local e=c local f=a[1]if not (
function(a)do local b=a..":states"return redis.call("TYPE",b).ok=="zset"end end)(f)then return-1 end local g=f..":states"local h do local i=b[2]repeat if i=="open"then h=0 break end if i=="failed"then h=1 break end if i=="ignored"then h=2 break end h=i=="forgotten"and 3 or 4 until true end local i=e("HLEN",f..":children")local j=e("ZCOUNT",g,h,h)do local k=e("ZCARD",g)~=i if not k then local l repeat local m=(
function(a)return a~=false and s[2](a,0,9007199254740991)and tonumber(a)or 0 end)(c("GET",f..":dependencies"))local n=c("HLEN",f..":failed")local o=c("HLEN",f..":unsuccessful")local p=c("HLEN",f..":processed")if h==0 then l=m-n break end if h==1 then l=n break end if h==2 then l=o break end l=h==4 and p or i-m-o-p until true k=j~=l end if k then return-1 end end local k=b[3]+0 local l=math.min(b[4]+0,j-k)local m={nil,nil,nil,nil}if l<=0 then return{j,m}end local n=e("ZCOUNT",g,"-inf","("..string.format("%.0f",h))+k for o,p in ipairs(e("ZRANGE",g,n,n+l-1))do local q=e("HGET",f..":children",p)if q==false or (
function(a,b,c)local d=s.call if c~=false and string.sub(c,1,1)=="-"then return 3 end if d("HEXISTS",a..":processed",b)==1 then return 4 end if d("HEXISTS",a..":failed",b)==1 then return 1 end return d("HEXISTS",a..":unsuccessful",b)==1 and 2 or 0 end)(f,p,q)~=h then return-1 end m[#m+1]=p m[#m+1]=q end return{j,m}end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
