--!df flags=allow-undeclared-keys
-- EMQ.LANECOUNTS. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=a[2]local f={nil,nil,nil,nil}for g,h in ipairs(b)do local i=d("HGET",e.."gweight",h)f[#f+1]=d("ZCARD",s[3](e,h))f[#f+1]=s[4](d("HGET",e.."gactive",h))f[#f+1]=s[4](d("HGET",e.."glimit",h))f[#f+1]=i==false and 1 or tonumber(i)f[#f+1]=d("SISMEMBER",e.."paused",h)f[#f+1]=s[5](e,h)and 1 or 0 local j=s[6](e,h)f[#f+1]=j==0 and 0 or math.max(1,j-s[7]())end return f end,
function(a,b)if#a~=2 then return"ERR EMQ.LANECOUNTS takes 2 keys"end if#b>1000 then return"ERR EMQ.LANECOUNTS bad argument group"end do local c=0 while c<#b do if not s[8](b[c+1])then return"ERR EMQ.LANECOUNTS bad argument group"end c=c+1 end end local d=a[2]if not s[9](d)or a[1]~=d.."ring"then return"ERR EMQ.LANECOUNTS keys do not match the wire-4 layout"end return""end,
function(a,b)return a.."g:"..b..":pending"end,
function(a)return a==false and 0 or tonumber(a)end,
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end,
function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
