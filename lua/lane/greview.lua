--!df flags=allow-undeclared-keys
-- EMQ.GREVIEW. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=a[2]local e=s[3](d)local f=b[1]=="limits"and s[4](d,b[2])or s[5](d,(b[2]+0))s[6](d,e)return f end,
function(a,b)if#a~=2 then return"ERR EMQ.GREVIEW takes 2 keys"end if#b~=2 then return"ERR wrong number of arguments for 'EMQ.GREVIEW' command"end if b[1]~="limits"and b[1]~="rates"then return"ERR EMQ.GREVIEW bad argument part"end if not s[7](b[2],0,9007199254740991)then return"ERR EMQ.GREVIEW bad argument cursor"end local c=a[2]if not s[8](c)or a[1]~=c.."ring"then return"ERR EMQ.GREVIEW keys do not match the wire-4 layout"end return""end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a,b)local c=s[9](a,"ginherited",b)s[10](a,c.lanes,1)s.call("ZCARD",a.."gheld")for d,e in ipairs(c.lanes)do s[17](a,e)if s.call("ZSCORE",a.."gheld",e)~=false then s[18](a,e)end end return c.cursor=="0"and-1 or tonumber(c.cursor)end,
function(a,b)local c=s.call("ZRANGE",a.."rest",b,b+100-1)s[10](a,c,1)local d=b for e,f in ipairs(c)do if f==""or s.call("HEXISTS",a.."rate","d"..f)==1 or s[19](a,f)then d=d+1 else s[20](a,f)end end return#c<100 and-1 or d end,
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[21](a)then return end s[11](d)end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a,b,c)if b=="rest"then return s[12](a,tonumber(c))end local d=s.call local e=a..b local f=b=="paused"local g=f and d("SSCAN",e,c,"COUNT",100)or d("HSCAN",e,c,"COUNT",100)local h=g[2]local i=#h local j=f and 1 or 2 local k={nil,nil,nil,nil}local l={nil,nil,nil,nil}for m=0,i-1,j do local n=b=="rate"and s[13](h[m+1])or h[m+1]if n~=""then k[#k+1]=n l[#l+1]=h[m+1]end end return{cursor=g[1],lanes=k,entries=l}end,
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[14](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end,
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end,
function(a,b)local c=s.call("ZRANGE",a.."rest",b,b+100-1)local d={nil,nil,nil,nil}for e,f in ipairs(c)do if f~=""then d[#d+1]=f end end return{cursor=s[15](#c<100 and 0 or b+100),lanes=d,entries=d}end,
function(a)return s[16](a,0)=="m"and string.sub(a,2)or""end,
function(a,b)return a.."g:"..b..":pending"end,
function(a)return string.format("%.0f",a)end,
function(a,b)return string.sub(a,b+1,b+1)end}
setmetatable(s,{__index=function(_,k)local f if k<=35 then if k<=25 then if k<=20 then if k<=18 then if k<=17 then
f=function(a,b)if s.call("HEXISTS",a.."ginherited",b)==0 then return end local c=s.call("ZCARD",s[14](a,b))>0 if c and s[22](a,b)then s[23](a,b,0,true)end s[24](a,{b})if c and s[25](a,b)then s[26](a,b)end end else
f=function(a,b)local c=s[27](a,b)local d=s[28](a,b)and 0 or 1000 while d<1000 do local e=s[29](c)d=#e==0 and 1000 or d+1 if#e>0 then if s[30](a,e[1])then return true end s.call("ZREM",c,e[1])end end s[31](a,b)return false end end else if k<=19 then
f=function(a,b)local c=s.call("ZSCORE",a.."gbackoff",b)return c~=false and tonumber(c)>s[32]()end else
f=function(a,b)if s.call("ZREM",a.."rest",b)==0 then return end s.call("ZREM",a.."gbackoff",b)if s.call("ZCARD",s[14](a,b))>0 and s[25](a,b)then s[33](a,b)end end end end else if k<=22 then if k<=21 then
f=function(a)return s[34](a)end else
f=function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end end else if k<=23 then
f=function(a,b,c,d)local e=a.."ring"local f=s.call("LLEN",e)local g=f>1000 and s[35](e)and s[36](a,f)local h=g and s[37](a,b,f)or(-2)if h==(-1)and(not d or s[38](a,b))then return end if h>=1000 then s[39](a,b,h)else s.call("LREM",e,h>=0 and 1 or c,b)end if f<=1000 then return end s.call("ZREM",a.."gindex:places",b)s[40](a)end else if k<=24 then
f=function(a,b)local c=s.call("HMGET",a.."ginherited",unpack(b))local d={nil,nil,nil,nil}local e={nil,nil,nil,nil}local f=#b for g=0,f-1 do if c[g+1]~=false then d[#d+1]=b[g+1]end end if#d==0 then return end local h=s.call("HMGET",a.."glimit",unpack(b))for g=0,f-1 do if c[g+1]~=false and c[g+1]==h[g+1]then e[#e+1]=b[g+1]end end s.call("HDEL",a.."ginherited",unpack(d))if#e>0 then s.call("HDEL",a.."glimit",unpack(e))end end else
f=function(a,b)return s[22](a,b)and not s[41](a,b)end end end end end else if k<=30 then if k<=27 then if k<=26 then
f=function(a,b)local c=s.call("RPUSH",a.."ring",b)if c>1000 then s[42](a,b)end return c end else
f=function(a,b)return a.."g:"..b..":hold"end end else if k<=28 then
f=function(a,b)if b==false then return false end if s[43](a,b)then return true end return s.call("HEXISTS",a.."meta","lane_ordered")==1 and s[44](a,b)end else if k<=29 then
f=function(a)return s.call("ZRANGEBYSCORE",a,0,0,"LIMIT",0,1)end else
f=function(a,b)local c=a.."job:"..b local d=s.call("HGET",c,"state")return d=="awaiting_children"or d=="scheduled"and s[45](c,s.call("HGET",c,"attempts"))end end end end else if k<=32 then if k<=31 then
f=function(a,b)local c=s[27](a,b)s.call("ZREM",a.."gheld",b)s[46](c,s.call("ZRANGE",c,0,-1))end else
f=function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end end else if k<=33 then
f=function(a,b)local c=s.call("LPOS",a.."ring",b,"COUNT",1,"MAXLEN","1000")if#c==0 then s[26](a,b)end end else if k<=34 then
f=function(a)local b=s.call if s[47](a.."rest")=="zset"and s[48](a,"")>s[32]()then return true end local c=s[49](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[47](a.."active")=="zset"and b("ZCARD",a.."active")>=c end else
f=function(a)return redis.acl_check_cmd~=nil and redis.acl_check_cmd("LSET",a,"0","")end end end end end end else if k<=44 then if k<=39 then if k<=37 then if k<=36 then
f=function(a,b)local c=a.."gindex:places"local d=b-s.call("ZCARD",c)if d<0 or d>1000 then return false end return s.call("LRANGE",a.."ring",d,d)[1]==s.call("ZRANGE",c,0,0)[1]end else
f=function(a,b,c)local d=a.."ring"local e=s.call("ZSCORE",a.."gindex:places",b)if e~=false then local f=c-s.call("ZCOUNT",a.."gindex:places",e,"+inf")local g=f<0 and({nil,nil,nil,nil})or s.call("LRANGE",d,f,f)if#g>0 and g[1]==b then return f end end local h=s.call("LPOS",d,b,"COUNT",1,"MAXLEN",1000)if#h>0 then return h[1]end return e==false and(-1)or(-2)end end else if k<=38 then
f=function(a,b)return s.call("ZSCORE",a.."rest",b)~=false or s.call("ZSCORE",a.."gheld",b)~=false end else
f=function(a,b,c)local d=s.call local e=a.."ring"local f=a.."gindex:places"local g=d("LRANGE",e,-1,-1)[1]local h=d("ZSCORE",f,b)d("LTRIM",e,0,-2)d("ZREM",f,b)if g==b or h==false then return end d("LSET",e,c,g)d("ZADD",f,h,g)end end end else if k<=41 then if k<=40 then
f=function(a)local b=a.."gindex:places"local c=s.call("ZCARD",b)-math.max(0,s.call("LLEN",a.."ring")-1000)if c>0 then s[46](b,s.call("ZRANGE",b,0,math.min(c,2000)-1))end end else
f=function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end end else if k<=42 then
f=function(a,b)local c=a.."gindex:places"local d=s.call("ZRANGE",c,-1,-1,"WITHSCORES")s.call("ZADD",c,#d==0 and 0 or s[50](d[2],1)+1,b)end else if k<=43 then
f=function(a,b)return s.call("SISMEMBER",a.."gordered",b)==1 end else
f=function(a,b)local c=s[51](a,b,true)if s[52](c,4)or s[52](c,1)then return false end local d=s.call("HGET",a.."glimit",b)return d==false or d=="1"or s.call("HGET",a.."ginherited",b)==d end end end end end else if k<=49 then if k<=46 then if k<=45 then
f=function(a,b)return s[53](s.call("HGET",a,"steps"),b)end else
f=function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end end else if k<=47 then
f=function(a)return redis.call("TYPE",a).ok end else if k<=48 then
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end else
f=function(a,b,c)return a~=false and s[7](a,0,b)and tonumber(a)or c end end end end else if k<=51 then if k<=50 then
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end else
f=function(a,b,c)if s[16](b,0)=="@"or string.sub(b,1,7)=="repeat:"then return 15 end local d=c and s[54](a,b)or 0 return d>=16 and 15 or d end end else if k<=52 then
f=function(a,b)return math.floor(a/b)~=2*math.floor(a/(2*b))end else if k<=53 then
f=function(a,b)return a~=false and a==b end else
f=function(a,b)return s[49](s.call("ZSCORE",a.."gexempt",b),16+15,0)end end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
