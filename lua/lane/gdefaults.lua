--!df flags=allow-undeclared-keys
-- EMQ.GDEFAULTS. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=a[1]local e=a[2]local f=s.call("HLEN",e.."ginherited")local g=s.call("ZCARD",e.."rest")s.call("HLEN",e.."gcap")local h=s[3](d,"lane_concurrency",b[0+1],"0")local i=s[3](d,"lane_ordered",b[1+1],"0")local j=s[4](d,b)s[3](d,"lane_max_waiting",b[6+1],"0")if b[8+1]~="same"then s[3](d,"fairness",b[8+1],"jobs")end if s[3](d,"max_waiting",b[7+1],"0")==1 and s[5](e)then s[10](e)end s[11](e)return{h+i>0 and f or 0,j>0 and g or 0}end,
function(a,b)if#a~=2 then return"ERR EMQ.GDEFAULTS takes 2 keys"end if#b~=9 then return"ERR wrong number of arguments for 'EMQ.GDEFAULTS' command"end if b[1]~=""and not s[6](b[1],0,2147483648)then return"ERR EMQ.GDEFAULTS bad argument concurrency"end if b[2]~=""and not s[6](b[2],0,1)then return"ERR EMQ.GDEFAULTS bad argument ordered"end if b[3]~=""and not s[6](b[3],0,1048576)then return"ERR EMQ.GDEFAULTS bad argument max"end if not s[6](b[4],1,2147483648)then return"ERR EMQ.GDEFAULTS bad argument duration"end if b[5]~="window"and b[5]~="sliding"and b[5]~="bucket"then return"ERR EMQ.GDEFAULTS bad argument way"end if not s[6](b[6],0,1048576)then return"ERR EMQ.GDEFAULTS bad argument burst"end if b[7]~=""and not s[6](b[7],0,2147483648)then return"ERR EMQ.GDEFAULTS bad argument lane_max_waiting"end if b[8]~=""and not s[6](b[8],0,2147483648)then return"ERR EMQ.GDEFAULTS bad argument max_waiting"end if b[9]~="same"and b[9]~="jobs"and b[9]~="slots"then return"ERR EMQ.GDEFAULTS bad argument fairness"end local c=a[2]if not s[7](c)or a[1]~=c.."meta"then return"ERR EMQ.GDEFAULTS keys do not match the wire-4 layout"end return""end,
function(a,b,c,d)local e=s.call("HGET",a,b)if c==""or c==(e==false and d or e)then return 0 end s.call("HDEL",a,b)if c~=d then s.call("HSET",a,b,c)end return 1 end,
function(a,b)if b[2+1]==""then return 0 end local c=b[2+1]=="0"local d=s[8](b,2)local e=s[3](a,"lane_max",b[2+1],"0")local f=s[3](a,"lane_duration",c and"0"or b[3+1],"0")return e+f+s[3](a,"lane_burst",(c or d=="")and"window"or d,"window")end,
function(a)return s[9](a.."gindex:depths")=="zset"and s[9](a.."gindex:names")=="zset"end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a,b)if a[b+3]=="window"then return""end if a[b+3]=="sliding"then return"0"end return a[b+4]=="0"and a[b+1]or a[b+4]end,
function(a)return redis.call("TYPE",a).ok end}
setmetatable(s,{__index=function(_,k)local f if k<=10 then
f=function(a)local b=s[9](a.."meta")=="hash"and s.call("HEXISTS",a.."meta","max_waiting")==1 s.call("PEXPIRE",a.."gindex:depths",b and 3155760000000 or 3600000)s.call("PEXPIRE",a.."gindex:names",b and 3155760000000 or 3600000)end else
f=function(a)local b=a.."meta"local c={"lane_concurrency","lane_ordered","lane_max","lane_max_waiting","max_waiting","fairness"}local d=s.call("HLEN",a.."gcap")>0 for e,f in ipairs(s.call("HMGET",b,unpack(c)))do if f~=false then d=true end end s.call("HDEL",b,"tenancy")if d then s.call("HSET",b,"tenancy","1")end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
