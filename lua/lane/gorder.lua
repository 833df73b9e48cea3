--!df flags=allow-undeclared-keys
-- EMQ.GORDER. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=a[7]local f=b[1]local g=b[2]=="on"if s[3](e,f)==g then return 1 end if g then local h=d("HEXISTS",a[2],f)==1 if d("SCARD",a[1])>=100000 then return redis.error_reply("EMQFULL settings of lanes")end if not h and d("HLEN",a[2])>=100000 then return redis.error_reply("EMQFULL settings of lanes")end end local i=s[4](e)s[5](e,f,g and 1 or 0)if g then d("SADD",a[1],f)else d("SREM",a[1],f)end if d("ZSCORE",e.."gheld",f)~=false and not s[13](e,f)then s[14](e,f)end s[6](e,i)return 1 end,
function(a,b)if#a~=7 then return"ERR EMQ.GORDER takes 7 keys"end if#b~=2 then return"ERR wrong number of arguments for 'EMQ.GORDER' command"end if not s[7](b[1])then return"ERR EMQ.GORDER bad argument group"end if b[2]~="on"and b[2]~="off"then return"ERR EMQ.GORDER bad argument mode"end local c=a[7]if not s[8](c)or a[1]~=c.."gordered"or a[2]~=c.."glimit"or a[3]~=c.."gactive"or a[4]~=c.."ring"or a[5]~=c.."paused"or a[6]~=c.."wake"then return"ERR EMQ.GORDER keys do not match the wire-4 layout"end return""end,
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a,b,c)local d=s.call local e=d("HGET",a.."glimit",b)local f=s[9](d("HGET",a.."gactive",b))local g=d("SISMEMBER",a.."paused",b)==0 and not s[10](a,b)local h=g and d("ZCARD",s[11](a,b))>0 d("LLEN",a.."ring")local i=h and(e==false or f<tonumber(e))local j=h and(c==0 or f<c)d("HDEL",a.."glimit",b)if c>0 then d("HSET",a.."glimit",b,c)end if i and not j then d("LREM",a.."ring",1,b)end if j and not i then d("RPUSH",a.."ring",b)end end,
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[15](a)then return end s[12](d)end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a)return a==false and 0 or tonumber(a)end,
function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end,
function(a,b)return a.."g:"..b..":pending"end,
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end}
setmetatable(s,{__index=function(_,k)local f if k<=21 then if k<=16 then if k<=14 then if k<=13 then
f=function(a,b)local c=s[16](a,b)local d=s[3](a,b)and 0 or 1000 while d<1000 do local e=s[17](c)d=#e==0 and 1000 or d+1 if#e>0 then if s[18](a,e[1])then return true end s.call("ZREM",c,e[1])end end s[19](a,b)return false end else
f=function(a,b)if s.call("ZCARD",s[11](a,b))==0 or not s[20](a,b)then return end s.call("LREM",a.."ring",0,b)s.call("RPUSH",a.."ring",b)end end else if k<=15 then
f=function(a)return s[21](a)end else
f=function(a,b)return a.."g:"..b..":hold"end end end else if k<=18 then if k<=17 then
f=function(a)return s.call("ZRANGEBYSCORE",a,0,0,"LIMIT",0,1)end else
f=function(a,b)local c=a.."job:"..b local d=s.call("HGET",c,"state")return d=="awaiting_children"or d=="scheduled"and s[22](c,s.call("HGET",c,"attempts"))end end else if k<=19 then
f=function(a,b)local c=s[16](a,b)s.call("ZREM",a.."gheld",b)s[23](c,s.call("ZRANGE",c,0,-1))end else if k<=20 then
f=function(a,b)return s[24](a,b)and not s[10](a,b)end else
f=function(a)local b=s.call if s[25](a.."rest")=="zset"and s[26](a,"")>s[27]()then return true end local c=s[28](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[25](a.."active")=="zset"and b("ZCARD",a.."active")>=c end end end end end else if k<=25 then if k<=23 then if k<=22 then
f=function(a,b)return s[29](s.call("HGET",a,"steps"),b)end else
f=function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end end else if k<=24 then
f=function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end else
f=function(a)return redis.call("TYPE",a).ok end end end else if k<=27 then if k<=26 then
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end else
f=function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end end else if k<=28 then
f=function(a,b,c)return a~=false and s[30](a,0,b)and tonumber(a)or c end else if k<=29 then
f=function(a,b)return a~=false and a==b end else
f=function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
