--!df flags=allow-undeclared-keys
-- EMQ.REVIVE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=a[3]local f=s[3](e)local g=0 for h,i in ipairs(b)do if d("ZSCORE",a[1],i)~=false then local j=s[4](e.."job:"..i)if j[0+1]~=false and j[3+1]=="dead"then s[5](e,i,j)g=g+1 else d("ZREM",a[1],i)end end end if g>0 then s[6](e,f)end return g end,
function(a,b)if#a~=3 then return"ERR EMQ.REVIVE takes 3 keys"end if#b>1000 then return"ERR EMQ.REVIVE bad argument ids"end local c=a[3]if not s[7](c)or a[1]~=c.."dead"or a[2]~=c.."pending"then return"ERR EMQ.REVIVE keys do not match the wire-4 layout"end return""end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a)return s.call("HMGET",a,"attempts","group","priority","state","parent","failed_child","dedup","opts","steps")end,
function(a,b,c)s[8](a,b,c)if c[5+1]~=false and s[25](a,b)then return end s[9](a,b,c[1+1],c[2+1])end,
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[26](a)then return end s[10](d)end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a,b,c)local d=s.call local e=a.."job:"..b local f=c[0+1]s[11](a,c[1+1])d("ZCARD",a.."expiry")local g=c[4+1]local h=c[5+1]~=false if h or g~=false then s[27](a,b,g,h)end d("ZREM",a.."dead",b)d("ZREM",a.."expiry",b)d("HDEL",e,"last_error","stalled","cancel","owner","finished_at","suspended")if f~=false then d("HSET",e,"state","pending","deferred",f)end if f~=false and d("HDEL",e,"started_at")==1 then d("HSET",e,"retried_after",f)end if f=="0"then d("HDEL",e,"deferred")end if s[12](c[8+1])then s[28](e,c[3+1]=="completed"and"completed"or"dead")end if g~=false then s[29](a,b,g)end end,
function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","awaited_by")local f=s[13](s[14](a,c),e[1]=="0",e[2]~=false)local g=e[3]s[15](a,b,c,s[16](d),f)if c~=false and g~=false then s[30](a,b,c,g)end end,
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end,
function(a,b)if b==false then s.call("ZCARD",a.."pending")else s[17](a,{b},1)end end,
function(a)return a~=false and a~="messages"end,
function(a,b,c)if b and(c or a=="lifo")then return 1 end return a==""and 0 or 2 end,
function(a,b)if b~=false and s[18](a.."gordered")=="set"and s[19](a,b)then return"fifo"end local c if s[18](a.."meta")=="hash"then c=s.call("HGET",a.."meta","order")else c=false end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end,
function(a,b,c,d,e)if e~=0 then s[31](a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[20](a,c,b,d)end end,
function(a)return a==false and 0 or tonumber(a)end,
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[21](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end,
function(a)return redis.call("TYPE",a).ok end,
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end,
function(a,b,c,d)local e=s.call local f=s[21](a,b)local g=e("ZADD",f,d,c)s[32](a,b)if g==1 and e("ZCARD",f)==1 and s[22](a,b)then e("RPUSH",a.."ring",b)end end,
function(a,b)return a.."g:"..b..":pending"end,
function(a,b)return s[23](a,b)and not s[24](a,b)end,
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end,
function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end}
setmetatable(s,{__index=function(_,k)local f if k<=45 then if k<=34 then if k<=29 then if k<=26 then if k<=25 then
f=function(a,b)local c=a.."job:"..b s.call("HDEL",c,"failed_child")s.call("ZREM",a.."ttl",b)if s[33](c)==0 then return false end s.call("HSET",c,"state","awaiting_children")s.call("ZADD",a.."awaiting",s[34](),b)return true end else
f=function(a)return s[35](a)end end else if k<=27 then
f=function(a,b,c,d)if d then s[36](a,a.."job:"..b)end if c~=false and s[37](c)then s.call("HLEN",a.."job:"..c..":failed")end s.call("ZCARD",a.."ttl")end else if k<=28 then
f=function(a,b)s.call("HSET",a..":steps","retry",b)s.call("HSET",a,"steps","started","suspended","1")end else
f=function(a,b,c)local d=s.call local e=d("HMGET",a.."job:"..b,"parent_queue","parent_as")local f=e[1]==false or e[1]==""or e[1]==s[38](a)if not f or not s[37](c)then return end d("HDEL",a.."job:"..c..":failed",e[2]==false and b or e[2])end end end end else if k<=31 then if k<=30 then
f=function(a,b,c,d)local e=s.call local f=s[39](a,c)if e("ZCARD",f)==0 then return end if#d==14 and not s[40](a,d)then return end local g=1+s[16](e("HGET",a.."job:"..b,"priority"))if e("ZADD",f,g,b)==1 then s[41](a,c)end end else
f=function(a,b,c,d,e)local f=s[42](s[43](a,c),d)local g=c~=false and s.call("ZCARD",f.key)==0 if e==1 then s[44](f,b)elseif e==2 then s[45](f,b)else for h,i in ipairs(b)do s[46](f,i)end end if c~=false then s[32](a,c)end if c~=false and g and s[22](a,c)then s.call("RPUSH",a.."ring",c)end end end else if k<=32 then
f=function(a,b)if s[47](a)then s[48](a,b)end end else if k<=33 then
f=function(a)local b=s.call local c=b("HGETALL",a..":failed")s[49](a..":unsuccessful",c)b("DEL",a..":failed")local d=math.max(0,s[50](b("GET",a..":dependencies"))-#c/2)if b("EXISTS",a..":children")==1 then d=s[51](a)end b("SET",a..":dependencies",d)return d end else
f=function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end end end end end else if k<=39 then if k<=36 then if k<=35 then
f=function(a)local b=s.call if s[18](a.."rest")=="zset"and s[52](a,"")>s[34]()then return true end local c=s[53](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[18](a.."active")=="zset"and b("ZCARD",a.."active")>=c end else
f=function(a,b)s.call("HLEN",b..":failed")s.call("HLEN",b..":unsuccessful")s.call("HLEN",b..":processed")s.call("HLEN",b..":children")s.call("GET",b..":dependencies")s.call("ZCARD",a.."awaiting")end end else if k<=37 then
f=function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end local b="AzL8n0Y58m7"for c=1,11 do local d,e=string.byte(a,c+3),string.byte(b,c)if d~=e then return d<e end end return true end else if k<=38 then
f=function(a)return string.sub(a,6,-3)end else
f=function(a,b)return a.."g:"..b..":hold"end end end end else if k<=42 then if k<=40 then
f=function(a,b)local c=a.."job:"..b local d=s.call("HGET",c,"state")return d=="awaiting_children"or d=="scheduled"and s[54](c,s.call("HGET",c,"attempts"))end else if k<=41 then
f=function(a,b)if s.call("ZCARD",s[21](a,b))==0 or not s[22](a,b)then return end s.call("LREM",a.."ring",0,b)s.call("RPUSH",a.."ring",b)end else
f=function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{key=a,priority=b,steps=c,exponent=d,edge=c/2-1}end end end else if k<=43 then
f=function(a,b)return b==false and a.."pending"or s[21](a,b)end else if k<=44 then
f=function(a,b)s[55](a,b,s[56](a,-a.edge,-1,-(a.steps/4))-1,-1)end else
f=function(a,b)s[55](a,b,0,0)if s[57](a,b)then return end local c=s[56](a,a.edge,0,0)if c>0 or not s[58](a,b)then s[55](a,b,c+1,1)end end end end end end end else if k<=55 then if k<=50 then if k<=47 then if k<=46 then
f=function(a,b)s[55](a,{b},s[56](a,a.edge,0,-1)+1,0)end else
f=function(a)return s[18](a.."gindex:depths")=="zset"and s[18](a.."gindex:names")=="zset"end end else if k<=48 then
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[59](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[59](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end else if k<=49 then
f=function(a,b)local c=#b if c>0 and c<=400 then s.call("HSET",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("HSET",a,unpack(d))d={nil,nil,nil,nil}end end end else
f=function(a)return a~=false and s[60](a,0,9007199254740991)and tonumber(a)or 0 end end end end else if k<=52 then if k<=51 then
f=function(a)local b=s.call local c={nil,nil,nil,nil}for d,e in ipairs(b("HKEYS",a..":processed"))do c["c:"..e]=true end for d,e in ipairs(b("HKEYS",a..":unsuccessful"))do c["c:"..e]=true end local f=b("HGETALL",a..":children")local g=#f local h=0 for i=0,g-1,2 do if not s[61](f[i+2])and c["c:"..f[i+1]]~=true then h=h+1 end end return h end else
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end end else if k<=53 then
f=function(a,b,c)return a~=false and s[60](a,0,b)and tonumber(a)or c end else if k<=54 then
f=function(a,b)return s[62](s.call("HGET",a,"steps"),b)end else
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[63](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[63](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a.key,unpack(e))e={nil,nil,nil,nil}end end end end end end end else if k<=60 then if k<=57 then if k<=56 then
f=function(a,b,c,d)local e=s[63](a,b)local f=s[63](a,c)local g=b<c and s.call("ZRANGE",a.key,e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a.key,e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")return#g==0 and d or s[64](g[2],a.steps)-a.priority*a.steps end else
f=function(a,b)local c=#b local d=s[63](a,a.edge)local e=s.call("ZRANGE",a.key,d,a.priority,"BYSCORE","REV","LIMIT",0,c)for f=0,c-1 do if e[f+1]~=b[c-1-f+1]then return false end end return true end end else if k<=58 then
f=function(a,b)local c=128+#b local d=s.call("ZRANGE",a.key,a.priority,a.priority,"BYSCORE","LIMIT",0,c+1)local e=s[56](a,-1,-a.edge,-(a.steps/4))if#d>c or e+#d>=0 then return false end local f={nil,nil,nil,nil}for g,h in ipairs(b)do f["#"..h]=true end local i={nil,nil,nil,nil}for g,h in ipairs(d)do if f["#"..h]~=true then i[#i+1]=h end end for g,h in ipairs(b)do i[#i+1]=h end s[55](a,i,e+1,1)return true end else if k<=59 then
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[60](c,0,9007199254740991)and tonumber(c)or 0 end else
f=function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end end end end else if k<=63 then if k<=61 then
f=function(a)return a~=false and s[65](a,0)=="-"end else if k<=62 then
f=function(a,b)return a~=false and a==b end else
f=function(a,b)if b==0 then return s[66](a.priority)end local c=a.priority*a.steps+math.max(-a.edge,math.min(a.edge,b))return c<0 and"-"..s[66](-c)..a.exponent or s[66](c)..a.exponent end end end else if k<=64 then
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end else if k<=65 then
f=function(a,b)return string.sub(a,b+1,b+1)end else
f=function(a)return string.format("%.0f",a)end end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
