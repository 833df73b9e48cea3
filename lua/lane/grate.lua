--!df flags=allow-undeclared-keys
-- EMQ.GRATE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=a[1]local f=a[5]local g=b[1]local h=d("HMGET",e,"d"..g,"b"..g)local i=s[3](b,1)local j=b[2]~="0"if j and h[1]==false and d("HLEN",e)>=(3*100000)then return redis.error_reply("EMQFULL settings of lanes")end local k=s[4](f)s[5](f,{g},1)local l=d("ZREM",a[2],g)==1 if not j or s[6](h,b[3],i)then s[7](f,g)end s[8](e,b,i)if s[9](g,0)=="@"and j~=(h[1]~=false)then if d("HINCRBY",e,"n",j and 1 or-1)<=0 then d("HDEL",e,"n")end end if l and d("ZCARD",s[10](f,g))>0 and s[11](f,g)then s[12](f,g)end s[13](f,k)return 1 end,
function(a,b)if#a~=5 then return"ERR EMQ.GRATE takes 5 keys"end if#b~=5 then return"ERR wrong number of arguments for 'EMQ.GRATE' command"end if not s[14](b[1])then return"ERR EMQ.GRATE bad argument group"end if not s[15](b[2],0,1048576)then return"ERR EMQ.GRATE bad argument max"end if not s[15](b[3],1,2147483648)then return"ERR EMQ.GRATE bad argument duration"end if b[4]~="window"and b[4]~="sliding"and b[4]~="bucket"then return"ERR EMQ.GRATE bad argument way"end if not s[15](b[5],0,1048576)then return"ERR EMQ.GRATE bad argument burst"end local c=a[5]if not s[16](c)or a[1]~=c.."rate"or a[2]~=c.."rest"or a[3]~=c.."ring"or a[4]~=c.."wake"then return"ERR EMQ.GRATE keys do not match the wire-4 layout"end return""end,
function(a,b)if a[b+3]=="window"then return""end if a[b+3]=="sliding"then return"0"end return a[b+4]=="0"and a[b+1]or a[b+4]end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[10](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end,
function(a,b,c)return a[1]~=b or(a[2]==false and""or a[2])~=c end,
function(a,b)s.call("HDEL",a.."rate","a"..b,"l"..b,"p"..b)end,
function(a,b,c)local d=s.call local e=b[1]d("HDEL",a,"m"..e,"d"..e,"b"..e)if b[2]=="0"then if d("HEXISTS",a,"s"..e)==1 then d("HSET",a,"m"..e,"0")end return end d("HSET",a,"m"..e,b[2],"d"..e,b[3])if c~=""then d("HSET",a,"b"..e,c)end end,
function(a,b)return string.sub(a,b+1,b+1)end,
function(a,b)return a.."g:"..b..":pending"end,
function(a,b)return s[17](a,b)and not s[18](a,b)end,
function(a,b)local c=s.call("LPOS",a.."ring",b,"COUNT",1,"MAXLEN","1000")if#c==0 then s.call("RPUSH",a.."ring",b)end end,
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[20](a)then return end s[19](d)end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end,
function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end,
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end}
setmetatable(s,{__index=function(_,k)local f if k<=22 then if k<=20 then
f=function(a)return s[21](a)end else if k<=21 then
f=function(a)local b=s.call if s[22](a.."rest")=="zset"and s[23](a,"")>s[24]()then return true end local c=s[25](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[22](a.."active")=="zset"and b("ZCARD",a.."active")>=c end else
f=function(a)return redis.call("TYPE",a).ok end end end else if k<=23 then
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end else if k<=24 then
f=function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end else
f=function(a,b,c)return a~=false and s[15](a,0,b)and tonumber(a)or c end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
