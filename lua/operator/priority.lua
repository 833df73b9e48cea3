--!df flags=allow-undeclared-keys
-- EMQ.PRIORITY. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=b[1]local f=d("HMGET",a[1],"state","group")local g=f[1]local h=f[2]if g==false then return-1 end local i=h==false and a[2]or s[3](a[4],h)local j=g=="scheduled"and a[3]or i if g~="scheduled"and g~="pending"then return redis.error_reply("EMQSTATE not waiting")end local k=d("ZSCORE",j,e)if k==false then return redis.error_reply("EMQSTATE not waiting")end d("HDEL",a[1],"priority")if b[2]~="0"then d("HSET",a[1],"priority",b[2])end local l=#b>2 if l then d("HSET",a[1],"lifo","1")else d("HDEL",a[1],"lifo")end if g=="pending"and k~="-1"then s[4](a[4],e,h,(b[2]+0),l and 1 or s[5](s[6](a[4],h),false,false))end return 1 end,
function(a,b)if#a~=4 then return"ERR EMQ.PRIORITY takes 4 keys"end if#b<2 or#b>3 then return"ERR wrong number of arguments for 'EMQ.PRIORITY' command"end if not s[7](b[2],0,2097152)then return"ERR EMQ.PRIORITY bad argument priority"end if#b>2 and b[3]~="lifo"then return"ERR EMQ.PRIORITY bad argument lifo"end local c=a[4]if not s[8](c)or a[1]~=c.."job:"..b[1]or a[2]~=c.."pending"or a[3]~=c.."schedule"then return"ERR EMQ.PRIORITY keys do not match the wire-4 layout"end return""end,
function(a,b)return a.."g:"..b..":pending"end,
function(a,b,c,d,e)if e~=0 then s[15](a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[9](a,c,b,d)end end,
function(a,b,c)if b and(c or a=="lifo")then return 1 end return a==""and 0 or 2 end,
function(a,b)if b~=false and s[10](a.."gordered")=="set"and s[11](a,b)then return"fifo"end local c if s[10](a.."meta")=="hash"then c=s.call("HGET",a.."meta","order")else c=false end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a,b,c,d)local e=s.call local f=s[3](a,b)local g=e("ZADD",f,d,c)s[16](a,b)if g==1 and e("ZCARD",f)==1 and s[12](a,b)then e("RPUSH",a.."ring",b)end end,
function(a)return redis.call("TYPE",a).ok end,
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end,
function(a,b)return s[13](a,b)and not s[14](a,b)end,
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end,
function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end}
setmetatable(s,{__index=function(_,k)local f if k<=22 then if k<=18 then if k<=16 then if k<=15 then
f=function(a,b,c,d,e)local f=s[17](s[18](a,c),d)local g=c~=false and s.call("ZCARD",f.key)==0 if e==1 then s[19](f,b)elseif e==2 then s[20](f,b)else for h,i in ipairs(b)do s[21](f,i)end end if c~=false then s[16](a,c)end if c~=false and g and s[12](a,c)then s.call("RPUSH",a.."ring",c)end end else
f=function(a,b)if s[22](a)then s[23](a,b)end end end else if k<=17 then
f=function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{key=a,priority=b,steps=c,exponent=d,edge=c/2-1}end else
f=function(a,b)return b==false and a.."pending"or s[3](a,b)end end end else if k<=20 then if k<=19 then
f=function(a,b)s[24](a,b,s[25](a,-a.edge,-1,-(a.steps/4))-1,-1)end else
f=function(a,b)s[24](a,b,0,0)if s[26](a,b)then return end local c=s[25](a,a.edge,0,0)if c>0 or not s[27](a,b)then s[24](a,b,c+1,1)end end end else if k<=21 then
f=function(a,b)s[24](a,{b},s[25](a,a.edge,0,-1)+1,0)end else
f=function(a)return s[10](a.."gindex:depths")=="zset"and s[10](a.."gindex:names")=="zset"end end end end else if k<=26 then if k<=24 then if k<=23 then
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[28](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[28](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end else
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[29](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[29](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a.key,unpack(e))e={nil,nil,nil,nil}end end end end else if k<=25 then
f=function(a,b,c,d)local e=s[29](a,b)local f=s[29](a,c)local g=b<c and s.call("ZRANGE",a.key,e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a.key,e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")return#g==0 and d or s[30](g[2],a.steps)-a.priority*a.steps end else
f=function(a,b)local c=#b local d=s[29](a,a.edge)local e=s.call("ZRANGE",a.key,d,a.priority,"BYSCORE","REV","LIMIT",0,c)for f=0,c-1 do if e[f+1]~=b[c-1-f+1]then return false end end return true end end end else if k<=28 then if k<=27 then
f=function(a,b)local c=128+#b local d=s.call("ZRANGE",a.key,a.priority,a.priority,"BYSCORE","LIMIT",0,c+1)local e=s[25](a,-1,-a.edge,-(a.steps/4))if#d>c or e+#d>=0 then return false end local f={nil,nil,nil,nil}for g,h in ipairs(b)do f["#"..h]=true end local i={nil,nil,nil,nil}for g,h in ipairs(d)do if f["#"..h]~=true then i[#i+1]=h end end for g,h in ipairs(b)do i[#i+1]=h end s[24](a,i,e+1,1)return true end else
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[7](c,0,9007199254740991)and tonumber(c)or 0 end end else if k<=29 then
f=function(a,b)if b==0 then return s[31](a.priority)end local c=a.priority*a.steps+math.max(-a.edge,math.min(a.edge,b))return c<0 and"-"..s[31](-c)..a.exponent or s[31](c)..a.exponent end else if k<=30 then
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end else
f=function(a)return string.format("%.0f",a)end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
