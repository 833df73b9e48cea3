--!df flags=allow-undeclared-keys
-- EMQ.FPAGE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=2 then c="ERR EMQ.FPAGE takes 2 keys"elseif#b~=4 then c="ERR wrong number of arguments for 'EMQ.FPAGE' command"elseif b[2]~="open"and b[2]~="failed"and b[2]~="ignored"and b[2]~="forgotten"and b[2]~="done"then c="ERR EMQ.FPAGE bad argument state"elseif not s[2](b[3],0,9007199254740991)then c="ERR EMQ.FPAGE bad argument offset"elseif s[2](b[4],1,500)then local d=a[2]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."job:"..b[1]then c="ERR EMQ.FPAGE keys do not match the wire-4 layout"else c=""end else c="ERR EMQ.FPAGE bad argument limit"end if c~=""then return redis.error_reply(c)end a=a[1]if redis.call("TYPE",a..":states").ok~="zset"then return-1 end c=a..":states"local d=b[2]local e if d=="open"then e=0 elseif d=="failed"then e=1 elseif d=="ignored"then e=2 else e=d=="forgotten"and 3 or 4 end local f=S("HLEN",a..":children")local g=S("ZCOUNT",c,e,e)if S("ZCARD",c)==f then local h=S("GET",a..":dependencies")d=h and s[2](h,0,9007199254740991)and tonumber(h)or 0 local i=S("HLEN",a..":failed")local j=S("HLEN",a..":unsuccessful")local k=S("HLEN",a..":processed")if e==0 then h=d-i elseif e==1 then h=i elseif e==2 then h=j else h=e==4 and k or f-d-j-k end if g~=h then return-1 end else return-1 end d=b[3]+0 local h=math.min(b[4]+0,g-d)local i={nil,nil,nil,nil}if h<=0 then return{g,i}end b=S("ZCOUNT",c,"-inf","("..string.format("%.0f",e))+d for j,k in ipairs(S("ZRANGE",c,b,b+h-1))do local l=S("HGET",a..":children",k)if l then if l and string.sub(l,1,1)=="-"then d=3 elseif S("HEXISTS",a..":processed",k)==1 then d=4 elseif S("HEXISTS",a..":failed",k)==1 then d=1 elseif S("HEXISTS",a..":unsuccessful",k)==1 then d=2 else d=0 end if d~=e then return-1 end else return-1 end i[#i+1]=k i[#i+1]=l end return{g,i}end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end}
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
