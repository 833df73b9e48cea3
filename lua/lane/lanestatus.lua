--!df flags=allow-undeclared-keys
-- EMQ.LANESTATUS. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=a[2]local e=s[19](d)local f=s[3](s.call("HGET",d.."meta","lane_max_waiting"),9007199254740991,0)local g={s[4]()}for h,i in ipairs(b)do g[#g+1]=s[5](d,i,e,f)end return g end,
function(a,b)if#a~=2 then return"ERR EMQ.LANESTATUS takes 2 keys"end if#b>1000 then return"ERR EMQ.LANESTATUS bad argument group"end do local c=0 while c<#b do if not s[6](b[c+1])then return"ERR EMQ.LANESTATUS bad argument group"end c=c+1 end end local d=a[2]if not s[7](d)or a[1]~=d.."ring"then return"ERR EMQ.LANESTATUS keys do not match the wire-4 layout"end return""end,
function(a,b,c)return a~=false and s[8](a,0,b)and tonumber(a)or c end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a,b,c,d)local e=s[9](a,b,c)local f=s[20](a,b,c)local g=s[10](a,b,e,f)local h=e.limit>0 and e.limit-e.active or e.depth local i=s.call("ZRANGE",s[11](a,b),0,0)return{e.depth,e.active,e.limit,e.weight,e.paused,e.ordered,e.restMs,g,g==""and math.min(e.depth,h,f==false and h or f.left)or 0,#i==0 and""or i[1],s[21](a,b,d),f==false and 0 or f.max,f==false and 0 or f.duration,f==false and 0 or f.burst,s[12](a,b,f),s[22](a,b)}end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a,b,c)local d=s.call local e=d("HGET",a.."gweight",b)local f=s[13](d("HGET",a.."glimit",b))local g=s[14](a,b)or c.isOrdered and s[23](a,b)local h=s[15](a,b)return{depth=d("ZCARD",s[11](a,b)),active=s[13](d("HGET",a.."gactive",b)),limit=f~=0 and f or s[24](c,s[25](a,b,c.hasExemptions)),weight=e==false and 1 or tonumber(e),paused=d("SISMEMBER",a.."paused",b),ordered=g and 1 or 0,restMs=h==0 and 0 or math.max(1,h-s[4]())}end,
function(a,b,c,d)if c.paused==1 then return"paused"end if s[15](a,b)>s[4]()then return s[26](a,b)and"backoff"or"rate"end if c.limit>0 and c.active>=c.limit then return c.ordered==1 and"order"or"concurrency"end if c.ordered==1 and s[16](a,b)then return"order"end return d~=false and d.left==0 and"rate"or""end,
function(a,b)return a.."g:"..b..":pending"end,
function(a,b,c)local d=s.call("HGET",a.."glimit",b)local e=8*s.call("HEXISTS",a.."gcap",b)if d~=false and d~=s.call("HGET",a.."ginherited",b)then e=e+1 end if c~=false and c.counting==""then e=e+2 end return s[14](a,b)and e+4 or e end,
function(a)return a==false and 0 or tonumber(a)end,
function(a,b)return s.call("SISMEMBER",a.."gordered",b)==1 end,
function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end,
function(a,b)local c=s[17](a,b)local d=s[18](c)if#d==0 or s.call("HGET",a.."job:"..d[1],"state")~="awaiting_children"then return false end return s.call("ZCOUNT",c,1,"+inf")+s.call("ZCOUNT",s[11](a,b),(-1),(-1))==0 end,
function(a,b)return a.."g:"..b..":hold"end,
function(a)return s.call("ZRANGEBYSCORE",a,0,0,"LIMIT",0,1)end}
setmetatable(s,{__index=function(_,k)local f if k<=25 then if k<=21 then if k<=19 then
f=function(a)local b=s.call("HMGET",a.."meta","lane_concurrency","lane_ordered","lane_max","lane_duration","lane_burst","fairness")return{concurrency=s[3](b[0+1],9007199254740991,0),isOrdered=b[1+1]~=false,rateMax=b[2+1],rateDuration=b[3+1],rateBurst=b[4+1],sharesSlots=b[5+1]=="slots",hasExemptions=s.call("ZCARD",a.."gexempt")>0}end else if k<=20 then
f=function(a,b,c)local d=s[27](a,b)if d~=false or c==false or c.rateMax==false then return d end return s[28](a,b,c,s[25](a,b,c.hasExemptions))end else
f=function(a,b,c)local d=s[3](s.call("HGET",a.."gcap",b),9007199254740991,0)if d>0 or c==0 then return d end return s[29](s[25](a,b,true),8)and 0 or c end end end else if k<=23 then if k<=22 then
f=function(a,b)return s[3](s.call("ZSCORE",a.."gexempt",b),16+15,0)end else
f=function(a,b)local c=s[25](a,b,true)if s[29](c,4)or s[29](c,1)then return false end local d=s.call("HGET",a.."glimit",b)return d==false or d=="1"or s.call("HGET",a.."ginherited",b)==d end end else if k<=24 then
f=function(a,b)if s[29](b,1)then return 0 end return a.isOrdered and not s[29](b,4)and 1 or a.concurrency end else
f=function(a,b,c)if s[30](b,0)=="@"or string.sub(b,1,7)=="repeat:"then return 15 end local d=c and s[22](a,b)or 0 return d>=16 and 15 or d end end end end else if k<=29 then if k<=27 then if k<=26 then
f=function(a,b)local c=s.call("ZSCORE",a.."gbackoff",b)return c~=false and tonumber(c)>s[4]()end else
f=function(a,b)local c=s.call("HMGET",a.."rate","a"..b,"l"..b,"p"..b,"m"..b,"d"..b,"b"..b)return s[31](b,c[3+1],c[4+1],c[5+1],c)end end else if k<=28 then
f=function(a,b,c,d)local e=c.rateDuration if e==false or s[29](d,2)then return false end local f=c.rateBurst local g=f==false and e or e.."/"..f local h=s.call("HMGET",a.."g:"..b..":usage","a","l","p","c")local i={false,false,false}local j=s[31](b,c.rateMax,e,f,h[3+1]==g and h or i)if j~=false then j.counting=g end return j end else
f=function(a,b)return math.floor(a/b)~=2*math.floor(a/(2*b))end end end else if k<=31 then if k<=30 then
f=function(a,b)return string.sub(a,b+1,b+1)end else
f=function(a,b,c,d,e)if b==false then return false end local f=s[3](b,1048576,0)local g=s[3](c,2147483648,0)if f==0 or g==0 then return false end local h={subject=a,max=f,duration=g,burst=s[3](d,1048576,(-1)),at=s[3](e[0+1],9007199254740991,0),level=s[3](e[1+1],9007199254740991,0),before=s[3](e[2+1],1048576,0),left=0,spent=0,lacks=0,isRewound=false,counting=""}s[32](h)h.left=s[33](h)return h end end else if k<=32 then
f=function(a)local b=s[4]()local c=a.duration a.isRewound=a.at>(a.burst==(-1)and b+c or b)if a.burst==(-1)then if a.at<=b or a.isRewound then a.at=b+c a.level=0 end return end local d=b-a.at if a.burst>0 then local e=math.min(a.level,a.burst*c)if d>0 then a.level=d*a.max>=e and 0 or e-d*a.max else a.level=e end a.at=b elseif d<0 or d>=2*c then a.at=b a.level=0 a.before=0 elseif d>=c then a.at=a.at+c a.before=a.level a.level=0 end end else
f=function(a)local b=a.duration if a.burst>0 then return math.max(0,math.floor((a.burst*b-a.level)/b))end if a.burst==(-1)then return math.max(0,a.max-a.level)end local c=math.floor(a.before*(b-(s[4]()-a.at))/b)return math.max(0,a.max-a.level-c)end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
