--!df flags=allow-undeclared-keys
-- EMQ.PASTSTAGE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={n=nil,n=nil,n=nil,n=nil,
function(a,b)local c if#a~=2 then c="ERR EMQ.PASTSTAGE takes 2 keys"elseif#b<2 then c="ERR wrong number of arguments for 'EMQ.PASTSTAGE' command"elseif not s[2](b[1],0,9007199254740991)then c="ERR EMQ.PASTSTAGE bad argument stage"elseif b[2]~=""and b[2]~="logs"and b[2]~="dependencies"and b[2]~="processed"and b[2]~="failed"and b[2]~="unsuccessful"and b[2]~="children"and b[2]~="parents"and b[2]~="steps"and b[2]~="sent"and b[2]~="states"then c="ERR EMQ.PASTSTAGE bad argument part"elseif#b>1002 then c="ERR EMQ.PASTSTAGE bad argument item"else local d=a[2]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."past:state"then c="ERR EMQ.PASTSTAGE keys do not match the wire-4 layout"else c=""end end if c~=""then return redis.error_reply(c)end c=b[2]local d={nil,nil,nil,nil}for e=3,#b do d[#d+1]=b[e]end local e if c=="logs"then e="list"elseif c=="dependencies"then e="string"else e=(c=="sent"or c=="states")and"zset"or"hash"end local f=#d local g if e=="string"then g=f==1 elseif f==0 or e~="list"and math.floor(f/2)*2~=f then g=false elseif e=="zset"then e=false for h=1,f,2 do if not s[2](d[h],0-9007199254740991,9007199254740991)then g=false e=true break end end if not e then g=true end else g=true end if not g then return redis.error_reply("ERR EMQ.PASTSTAGE bad argument item")end a=a[2].."past:stage:"..b[1];(
function(a,b)local c=redis.acl_check_cmd local d=a=="COPY"or a=="DEL"or a=="RENAME"if c and(not(d and c(a,b,b))and(d or not c(a,b,"0","0")))then error(redis.error_reply("NOPERM This call needs "..a.." on "..b..", and has changed nothing."))end end)("PEXPIRE",a)a=c==""and a or a..":"..c if c=="logs"then b="list"elseif c=="dependencies"then b="string"else b=(c=="sent"or c=="states")and"zset"or"hash"end if b=="hash"then (
function(a,b)if#b>400 then for c,d in ipairs(s[3](b))do S("HSET",a,unpack(d))end elseif#b>0 then S("HSET",a,unpack(b))end end)(a,d)elseif b=="zset"then (
function(a,b)local c=#b if c>0 and c<=400 then S("ZADD",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then S("ZADD",a,unpack(d))d={nil,nil,nil,nil}end end end)(a,d)elseif b=="string"then S("SET",a,d[1])else for h,i in ipairs(s[3](d))do S("RPUSH",a,unpack(i))end end S("PEXPIRE",a,60000)return 1 end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end,
__index=function(s,k)local f
f=function(a)local b={nil,nil,nil,nil}local c=#a local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=a[e+1]if#d>=400 or e==c-1 then b[#b+1]=d d={nil,nil,nil,nil}end end return b end s[k]=f return f end}setmetatable(s,s)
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
