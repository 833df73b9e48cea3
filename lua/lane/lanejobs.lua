--!df flags=allow-undeclared-keys
-- EMQ.LANEJOBS. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c repeat local d=false if#a~=2 then c="ERR EMQ.LANEJOBS takes 2 keys"break end if#b<2 then c="ERR wrong number of arguments for 'EMQ.LANEJOBS' command"break end if b[1]~=""then local e=b[1]if not(#e>=1 and#e<=256)or string.find(e,"[{}%z]")then c="ERR EMQ.LANEJOBS bad argument group"break end end if not (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end)(b[2],1,10000)then c="ERR EMQ.LANEJOBS bad argument most"break end local e=2 while e<#b do if b[e+1]~="pending"and b[e+1]~="scheduled"and b[e+1]~="awaiting_children"and b[e+1]~="active"and b[e+1]~="dead"and b[e+1]~="completed"then c="ERR EMQ.LANEJOBS bad argument state"d=true break end e=e+1 end if d then break end d=a[2]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."active"then c="ERR EMQ.LANEJOBS keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end a=a[2]c=b[1]~=""and b[1]if not c and (
function()local a=redis.pcall("GET","{emq}:version")return type(a)=="string"and string.sub(a,1,9)=="echomq:3."end)()then return-1 end local d=b[2]+0 local e=#b>2 and{nil,nil,nil,nil}or{"pending","scheduled","awaiting_children","active"}local f=2 while f<#b do e[#e+1]=b[f+1]f=f+1 end local g={nil,nil,nil,nil}for h,i in ipairs(e)do if not s[2](a,i,c,g,d)then return-1 end if i=="pending"and not c then b=a.."glimit"local j=S("SCARD",a.."paused")f=(
function(a,b)local c=redis.pcall("HGET",a,b)return type(c)=="string"and c or""end)(a.."meta","tenancy")=="2"and S("HLEN",a.."gactive")or 0 local k=S("LLEN",a.."ring")+j+f+S("HLEN",b)+S("ZCARD",a.."rest")local l={nil,nil,nil,nil}local m if k==0 then m=l elseif k>1000 then m=false else local n={S("LRANGE",a.."ring",0,-1),S("HKEYS",b),S("ZRANGE",a.."rest",0,-1)}if j>0 then n[#n+1]=S("SMEMBERS",a.."paused")end if f>0 then n[#n+1]=S("HKEYS",a.."gactive")end local o={nil,nil,nil,nil}for p,q in ipairs(n)do for r,t in ipairs(q)do b=a.."g:"..t..":pending"if o[b]~=true then o[b]=true l[#l+1]=t end end end m=l end if m then f=false for n,o in ipairs(m)do if not s[2](a,"pending",o,g,d)then b=false f=true break end end if not f then b=true end else b=false end if not b then return-1 end end end return g end,
function(a,b,c,d,e)local f=e-#d+1 local g=S("ZRANGE",(
function(a,b,c)if b=="pending"and c then return a.."g:"..c..":pending"end if b=="scheduled"then return a.."schedule"end return b=="awaiting_children"and a.."awaiting"or a..b end)(a,b,c),0,f-1)if#d+#g>e then return false end for h,i in ipairs(g)do d[#d+1]=i end return true end}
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
