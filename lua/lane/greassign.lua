--!df flags=allow-undeclared-keys
-- EMQ.GREASSIGN. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=a[8]local f=b[1]local g=d("HMGET",a[1],"group","priority")local h=g[1]if h==false then return-1 end if h==b[2]then return 0 end if d("ZSCORE",s[3](e,h),f)==false then return-2 end local i=s[4](e)s[5](e,{h,b[2]},1)s[6](e,h,f)d("HDEL",a[1],"held")d("HSET",a[1],"group",b[2])s[7](e,f,b[2],g[2])s[8](e,i)return 1 end,
function(a,b)if#a~=8 then return"ERR EMQ.GREASSIGN takes 8 keys"end if#b~=2 then return"ERR wrong number of arguments for 'EMQ.GREASSIGN' command"end if not s[9](b[2])then return"ERR EMQ.GREASSIGN bad argument dst"end local c=a[8]if not s[10](c)or a[1]~=c.."job:"..b[1]or a[2]~=c.."g:"..b[2]..":pending"or a[3]~=c.."ring"or a[4]~=c.."paused"or a[5]~=c.."glimit"or a[6]~=c.."gactive"or a[7]~=c.."wake"then return"ERR EMQ.GREASSIGN keys do not match the wire-4 layout"end return""end,
function(a,b)return a.."g:"..b..":pending"end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[3](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end,
function(a,b,c)local d=s.call local e=s[3](a,b)local f=d("ZREM",e,c)if f==1 then s[22](a,b)end if f==1 and d("ZCARD",e)==0 and s[11](a,b)then d("LREM",a.."ring",1,b)end return f end,
function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","awaited_by")local f=s[12](s[13](a,c),e[1]=="0",e[2]~=false)local g=e[3]s[14](a,b,c,s[15](d),f)if c~=false and g~=false then s[23](a,b,c,g)end end,
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[24](a)then return end s[16](d)end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end,
function(a,b,c)if b and(c or a=="lifo")then return 1 end return a==""and 0 or 2 end,
function(a,b)if b~=false and s[17](a.."gordered")=="set"and s[18](a,b)then return"fifo"end local c if s[17](a.."meta")=="hash"then c=s.call("HGET",a.."meta","order")else c=false end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end,
function(a,b,c,d,e)if e~=0 then s[25](a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[19](a,c,b,d)end end,
function(a)return a==false and 0 or tonumber(a)end,
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end,
function(a)return redis.call("TYPE",a).ok end,
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end,
function(a,b,c,d)local e=s.call local f=s[3](a,b)local g=e("ZADD",f,d,c)s[22](a,b)if g==1 and e("ZCARD",f)==1 and s[20](a,b)then e("RPUSH",a.."ring",b)end end,
function(a,b)return s[11](a,b)and not s[21](a,b)end,
function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end}
setmetatable(s,{__index=function(_,k)local f if k<=35 then if k<=28 then if k<=24 then if k<=22 then
f=function(a,b)if s[26](a)then s[27](a,b)end end else if k<=23 then
f=function(a,b,c,d)local e=s.call local f=s[28](a,c)if e("ZCARD",f)==0 then return end if#d==14 and not s[29](a,d)then return end local g=1+s[15](e("HGET",a.."job:"..b,"priority"))if e("ZADD",f,g,b)==1 then s[30](a,c)end end else
f=function(a)return s[31](a)end end end else if k<=26 then if k<=25 then
f=function(a,b,c,d,e)local f=s[32](s[33](a,c),d)local g=c~=false and s.call("ZCARD",f.key)==0 if e==1 then s[34](f,b)elseif e==2 then s[35](f,b)else for h,i in ipairs(b)do s[36](f,i)end end if c~=false then s[22](a,c)end if c~=false and g and s[20](a,c)then s.call("RPUSH",a.."ring",c)end end else
f=function(a)return s[17](a.."gindex:depths")=="zset"and s[17](a.."gindex:names")=="zset"end end else if k<=27 then
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[37](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[37](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end else
f=function(a,b)return a.."g:"..b..":hold"end end end end else if k<=31 then if k<=29 then
f=function(a,b)local c=a.."job:"..b local d=s.call("HGET",c,"state")return d=="awaiting_children"or d=="scheduled"and s[38](c,s.call("HGET",c,"attempts"))end else if k<=30 then
f=function(a,b)if s.call("ZCARD",s[3](a,b))==0 or not s[20](a,b)then return end s.call("LREM",a.."ring",0,b)s.call("RPUSH",a.."ring",b)end else
f=function(a)local b=s.call if s[17](a.."rest")=="zset"and s[39](a,"")>s[40]()then return true end local c=s[41](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[17](a.."active")=="zset"and b("ZCARD",a.."active")>=c end end end else if k<=33 then if k<=32 then
f=function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{key=a,priority=b,steps=c,exponent=d,edge=c/2-1}end else
f=function(a,b)return b==false and a.."pending"or s[3](a,b)end end else if k<=34 then
f=function(a,b)s[42](a,b,s[43](a,-a.edge,-1,-(a.steps/4))-1,-1)end else
f=function(a,b)s[42](a,b,0,0)if s[44](a,b)then return end local c=s[43](a,a.edge,0,0)if c>0 or not s[45](a,b)then s[42](a,b,c+1,1)end end end end end end else if k<=42 then if k<=38 then if k<=36 then
f=function(a,b)s[42](a,{b},s[43](a,a.edge,0,-1)+1,0)end else if k<=37 then
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[46](c,0,9007199254740991)and tonumber(c)or 0 end else
f=function(a,b)return s[47](s.call("HGET",a,"steps"),b)end end end else if k<=40 then if k<=39 then
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end else
f=function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end end else if k<=41 then
f=function(a,b,c)return a~=false and s[46](a,0,b)and tonumber(a)or c end else
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[48](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[48](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a.key,unpack(e))e={nil,nil,nil,nil}end end end end end end else if k<=46 then if k<=44 then if k<=43 then
f=function(a,b,c,d)local e=s[48](a,b)local f=s[48](a,c)local g=b<c and s.call("ZRANGE",a.key,e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a.key,e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")return#g==0 and d or s[49](g[2],a.steps)-a.priority*a.steps end else
f=function(a,b)local c=#b local d=s[48](a,a.edge)local e=s.call("ZRANGE",a.key,d,a.priority,"BYSCORE","REV","LIMIT",0,c)for f=0,c-1 do if e[f+1]~=b[c-1-f+1]then return false end end return true end end else if k<=45 then
f=function(a,b)local c=128+#b local d=s.call("ZRANGE",a.key,a.priority,a.priority,"BYSCORE","LIMIT",0,c+1)local e=s[43](a,-1,-a.edge,-(a.steps/4))if#d>c or e+#d>=0 then return false end local f={nil,nil,nil,nil}for g,h in ipairs(b)do f["#"..h]=true end local i={nil,nil,nil,nil}for g,h in ipairs(d)do if f["#"..h]~=true then i[#i+1]=h end end for g,h in ipairs(b)do i[#i+1]=h end s[42](a,i,e+1,1)return true end else
f=function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end end end else if k<=48 then if k<=47 then
f=function(a,b)return a~=false and a==b end else
f=function(a,b)if b==0 then return s[50](a.priority)end local c=a.priority*a.steps+math.max(-a.edge,math.min(a.edge,b))return c<0 and"-"..s[50](-c)..a.exponent or s[50](c)..a.exponent end end else if k<=49 then
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end else
f=function(a)return string.format("%.0f",a)end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
