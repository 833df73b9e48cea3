--!df flags=allow-undeclared-keys
-- EMQ.COUNTS. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a<2 then c="ERR EMQ.COUNTS takes 2 keys"else local d=false local e=0 while e<#b do if b[e+1]~="completed"and b[e+1]~="failed"and b[e+1]~="lanes"then c="ERR EMQ.COUNTS bad argument counter"d=true break end e=e+1 end if not d then e=a[1]if string.find(e,"^emq:{[^{}%z]*}:$")==nil or a[2]~=e.."pending"then c="ERR EMQ.COUNTS keys do not match the wire-4 layout"else local f=2 while f<#a do if a[f+1]~=e.."active"and a[f+1]~=e.."schedule"and a[f+1]~=e.."awaiting"and a[f+1]~=e.."dead"and a[f+1]~=e.."completed"then c="ERR EMQ.COUNTS keys do not match the wire-4 layout"d=true break end f=f+1 end if not d then c=""end end end end if c~=""then return redis.error_reply(c)end local d={nil,nil,nil,nil}for e=2,#a do d[#d+1]=S("ZCARD",a[e])end for e,f in ipairs(b)do if f=="lanes"then c=#d+1 local g=a[1]local h=g.."glimit"local i=S("SCARD",g.."paused")local j=(
function(a,b)local c=redis.pcall("HGET",a,b)return type(c)=="string"and c or""end)(g.."meta","tenancy")=="2"and S("HLEN",g.."gactive")or 0 local k=S("LLEN",g.."ring")+i+j+S("HLEN",h)+S("ZCARD",g.."rest")local l={nil,nil,nil,nil}local m if k==0 then m=l elseif k>1000 then m=false else local n={S("LRANGE",g.."ring",0,-1),S("HKEYS",h),S("ZRANGE",g.."rest",0,-1)}if i>0 then n[#n+1]=S("SMEMBERS",g.."paused")end if j>0 then n[#n+1]=S("HKEYS",g.."gactive")end local o={nil,nil,nil,nil}for p,q in ipairs(n)do for r,t in ipairs(q)do h=g.."g:"..t..":pending"if o[h]~=true then o[h]=true l[#l+1]=t end end end m=l end if m then h=0 for n,o in ipairs(m)do h=h+S("ZCARD",g.."g:"..o..":pending")end else h=-1 end d[c]=h else c=#d+1 local g=S("HGET",a[1].."metrics:"..f,"count")d[c]=not g and 0 or tonumber(g)end end return d end}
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
