--!df flags=allow-undeclared-keys
-- EMQ.SRESUME. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end if s.call("HGET",a[1],"steps")~=b[2]then return 0 end local d=s[3](a[2])s.call("HDEL",a[1]..":steps","busy")s.call("HSET",a[1]..":steps","busy",b[3])s[6](a[2],b[1],d)return 1 end,
function(a,b)if#a~=2 then return"ERR EMQ.SRESUME takes 2 keys"end if#b~=3 then return"ERR wrong number of arguments for 'EMQ.SRESUME' command"end if not s[4](b[2],0,9007199254740991)then return"ERR EMQ.SRESUME bad argument token"end if not s[4](b[3],0,9007199254740991)then return"ERR EMQ.SRESUME bad argument calls"end local c=a[2]if not s[5](c)or a[1]~=c.."job:"..b[1]then return"ERR EMQ.SRESUME keys do not match the wire-4 layout"end return""end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end}
setmetatable(s,{__index=function(_,k)local f if k<=33 then if k<=19 then if k<=12 then if k<=8 then if k<=6 then
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","attempts","steps")if d[0+1]=="scheduled"and s[7](d[2+1],d[1+1])then s[8](a,b,c)end end else if k<=7 then
f=function(a,b)return a~=false and a==b end else
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","group","priority","owner")s[9](a,d[1+1])s.call("ZREM",a.."schedule",b)if d[0+1]=="awaiting_children"then s.call("ZREM",a.."awaiting",b)end s[10](a,b,d)s[11](a,c)end end end else if k<=10 then if k<=9 then
f=function(a,b)if b==false then s.call("ZCARD",a.."pending")else s[12](a,{b},1)end end else
f=function(a,b,c)local d=a.."job:"..b s.call("HSET",d,"state","pending")if c[4]~=false then s.call("HDEL",d,"owner")end local e=c[2]if e==false then s[13](a,b,e,c[3])elseif c[1]~="awaiting_children"or not s[14](a,b,e)then s[15](a,b,e,c[3])end end end else if k<=11 then
f=function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[16](a)then return end s[17](d)end else
f=function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[18](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end end end end else if k<=15 then if k<=13 then
f=function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","deferred","awaited_by")local f=s[19](s[20](a,c),e[1]=="0",e[2]~=false)local g=e[3]~=false and e[3]~="1"s[21](a,b,c,s[22](d),f==0 and g and 3 or f)local h=e[4]if c~=false and h~=false then s[23](a,b,c,h)end end else if k<=14 then
f=function(a,b,c)if not s[24](a,b,c)then return false end s[25](a,b,c)return true end else
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=e("HMGET",f,"held","due","steps")if g[1+1]~=false then e("HDEL",f,"due")end if g[0+1]==false then if g[2+1]==false or not s[14](a,b,c)then s[13](a,b,c,d)end return end s[26](a,b,c)s[27](a,c)end end end else if k<=17 then if k<=16 then
f=function(a)return s[28](a)end else
f=function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end end else if k<=18 then
f=function(a,b)return a.."g:"..b..":pending"end else
f=function(a,b,c)if b and(c or a=="lifo")then return 1 end return a==""and 0 or 2 end end end end end else if k<=26 then if k<=22 then if k<=20 then
f=function(a,b)if b~=false and s[29](a.."gordered")=="set"and s[30](a,b)then return"fifo"end local c if s[29](a.."meta")=="hash"then c=s.call("HGET",a.."meta","order")else c=false end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end else if k<=21 then
f=function(a,b,c,d,e)if e~=0 then s[31](a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[32](a,c,b,d)end end else
f=function(a)return a==false and 0 or tonumber(a)end end end else if k<=24 then if k<=23 then
f=function(a,b,c,d)local e=s.call local f=s[33](a,c)if e("ZCARD",f)==0 then return end if#d==14 and not s[34](a,d)then return end local g=1+s[22](e("HGET",a.."job:"..b,"priority"))if e("ZADD",f,g,b)==1 then s[35](a,c)end end else
f=function(a,b,c)local d=s[33](a,c)if s.call("ZSCORE",d,b)~="0"then return false end s.call("ZREM",d,b)if#s[36](d)==0 then s[37](a,c)end s[35](a,c)return true end end else if k<=25 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[32](a,c,b,(-1))end else
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[32](a,c,b,(-1))end end end end else if k<=29 then if k<=27 then
f=function(a,b)local c=s.call local d=c("HINCRBY",a.."gactive",b,-1)if d<=0 then c("HDEL",a.."gactive",b)end local e=c("HGET",a.."glimit",b)if e==false then return end local f=tonumber(e)if d>=f or d+1<f then return end if c("ZCARD",s[18](a,b))==0 then return end if c("SISMEMBER",a.."paused",b)==1 or s[38](a,b)then return end c("RPUSH",a.."ring",b)end else if k<=28 then
f=function(a)local b=s.call if s[29](a.."rest")=="zset"and s[39](a,"")>s[40]()then return true end local c=s[41](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[29](a.."active")=="zset"and b("ZCARD",a.."active")>=c end else
f=function(a)return redis.call("TYPE",a).ok end end end else if k<=31 then if k<=30 then
f=function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end else
f=function(a,b,c,d,e)local f=s[42](s[43](a,c),d)local g=c~=false and s.call("ZCARD",f.key)==0 if e==1 then s[44](f,b)elseif e==2 then s[45](f,b)else for h,i in ipairs(b)do s[46](f,i)end end if c~=false then s[47](a,c)end if c~=false and g and s[48](a,c)then s.call("RPUSH",a.."ring",c)end end end else if k<=32 then
f=function(a,b,c,d)local e=s.call local f=s[18](a,b)local g=e("ZADD",f,d,c)s[47](a,b)if g==1 and e("ZCARD",f)==1 and s[48](a,b)then e("RPUSH",a.."ring",b)end end else
f=function(a,b)return a.."g:"..b..":hold"end end end end end end else if k<=47 then if k<=40 then if k<=36 then if k<=34 then
f=function(a,b)local c=a.."job:"..b local d=s.call("HGET",c,"state")return d=="awaiting_children"or d=="scheduled"and s[49](c,s.call("HGET",c,"attempts"))end else if k<=35 then
f=function(a,b)if s.call("ZCARD",s[18](a,b))==0 or not s[48](a,b)then return end s.call("LREM",a.."ring",0,b)s.call("RPUSH",a.."ring",b)end else
f=function(a)return s.call("ZRANGEBYSCORE",a,0,0,"LIMIT",0,1)end end end else if k<=38 then if k<=37 then
f=function(a,b)local c=s[33](a,b)s.call("ZREM",a.."gheld",b)s[50](c,s.call("ZRANGE",c,0,-1))end else
f=function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end end else if k<=39 then
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end else
f=function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end end end end else if k<=43 then if k<=41 then
f=function(a,b,c)return a~=false and s[4](a,0,b)and tonumber(a)or c end else if k<=42 then
f=function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{key=a,priority=b,steps=c,exponent=d,edge=c/2-1}end else
f=function(a,b)return b==false and a.."pending"or s[18](a,b)end end end else if k<=45 then if k<=44 then
f=function(a,b)s[51](a,b,s[52](a,-a.edge,-1,-(a.steps/4))-1,-1)end else
f=function(a,b)s[51](a,b,0,0)if s[53](a,b)then return end local c=s[52](a,a.edge,0,0)if c>0 or not s[54](a,b)then s[51](a,b,c+1,1)end end end else if k<=46 then
f=function(a,b)s[51](a,{b},s[52](a,a.edge,0,-1)+1,0)end else
f=function(a,b)if s[55](a)then s[56](a,b)end end end end end end else if k<=54 then if k<=50 then if k<=48 then
f=function(a,b)return s[57](a,b)and not s[38](a,b)end else if k<=49 then
f=function(a,b)return s[7](s.call("HGET",a,"steps"),b)end else
f=function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end end end else if k<=52 then if k<=51 then
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[58](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[58](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a.key,unpack(e))e={nil,nil,nil,nil}end end end else
f=function(a,b,c,d)local e=s[58](a,b)local f=s[58](a,c)local g=b<c and s.call("ZRANGE",a.key,e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a.key,e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")return#g==0 and d or s[59](g[2],a.steps)-a.priority*a.steps end end else if k<=53 then
f=function(a,b)local c=#b local d=s[58](a,a.edge)local e=s.call("ZRANGE",a.key,d,a.priority,"BYSCORE","REV","LIMIT",0,c)for f=0,c-1 do if e[f+1]~=b[c-1-f+1]then return false end end return true end else
f=function(a,b)local c=128+#b local d=s.call("ZRANGE",a.key,a.priority,a.priority,"BYSCORE","LIMIT",0,c+1)local e=s[52](a,-1,-a.edge,-(a.steps/4))if#d>c or e+#d>=0 then return false end local f={nil,nil,nil,nil}for g,h in ipairs(b)do f["#"..h]=true end local i={nil,nil,nil,nil}for g,h in ipairs(d)do if f["#"..h]~=true then i[#i+1]=h end end for g,h in ipairs(b)do i[#i+1]=h end s[51](a,i,e+1,1)return true end end end end else if k<=57 then if k<=55 then
f=function(a)return s[29](a.."gindex:depths")=="zset"and s[29](a.."gindex:names")=="zset"end else if k<=56 then
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[60](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[60](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end else
f=function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end end end else if k<=59 then if k<=58 then
f=function(a,b)if b==0 then return s[61](a.priority)end local c=a.priority*a.steps+math.max(-a.edge,math.min(a.edge,b))return c<0 and"-"..s[61](-c)..a.exponent or s[61](c)..a.exponent end else
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end end else if k<=60 then
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[4](c,0,9007199254740991)and tonumber(c)or 0 end else
f=function(a)return string.format("%.0f",a)end end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
