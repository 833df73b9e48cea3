--!df flags=allow-undeclared-keys
-- EMQ.PROMOTE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s[3](a[3])local e=s[4](a[1],a[3],(b[1]+0),1000).moved if e>0 then s[5](a[3],d)end return e end,
function(a,b)if#a~=3 then return"ERR EMQ.PROMOTE takes 3 keys"end if#b~=1 then return"ERR wrong number of arguments for 'EMQ.PROMOTE' command"end if not s[6](b[1],0,1000)then return"ERR EMQ.PROMOTE bad argument batch"end local c=a[3]if not s[7](c)or a[1]~=c.."schedule"or a[2]~=c.."pending"then return"ERR EMQ.PROMOTE keys do not match the wire-4 layout"end return""end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a,b,c,d)local e=s[8]()local f={moved=0,looks=0}while f.moved<c and f.looks<d do local g=math.min(c-f.moved,d-f.looks)local h=s.call("ZRANGEBYSCORE",a,"-inf",e,"LIMIT",0,g)local i=#h if i==0 then return f end local j=s[9](b,h)s[10](a,h)for k=0,i-1 do local l=j[k+1][1]=="awaiting_children"if l then s[29](b,h[k+1])end if l or j[k+1][1]=="scheduled"then s[11](b,h[k+1],j[k+1])f.moved=f.moved+1 end end f.looks=f.looks+i if i<g then return f end end return f end,
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[30](a)then return end s[12](d)end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a,b)local c={nil,nil,nil,nil}local d={nil,nil,nil,nil}for e,f in ipairs(b)do local g=s.call("HMGET",a.."job:"..f,"state","group","priority","owner")local h=g[2]if h~=false then d[#d+1]=h end if g[1]=="awaiting_children"then s.call("ZCARD",a.."awaiting")end c[#c+1]=g end s.call("ZCARD",a.."pending")s[13](a,d,1)return c end,
function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end,
function(a,b,c)local d=a.."job:"..b s.call("HSET",d,"state","pending")if c[4]~=false then s.call("HDEL",d,"owner")end local e=c[2]if e==false then s[14](a,b,e,c[3])elseif c[1]~="awaiting_children"or not s[31](a,b,e)then s[15](a,b,e,c[3])end end,
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end,
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[16](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end,
function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","deferred","awaited_by")local f=s[17](s[18](a,c),e[1]=="0",e[2]~=false)local g=e[3]~=false and e[3]~="1"s[19](a,b,c,s[20](d),f==0 and g and 3 or f)local h=e[4]if c~=false and h~=false then s[32](a,b,c,h)end end,
function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=e("HMGET",f,"held","due","steps")if g[1+1]~=false then e("HDEL",f,"due")end if g[0+1]==false then if g[2+1]==false or not s[31](a,b,c)then s[14](a,b,c,d)end return end s[21](a,b,c)s[22](a,c)end,
function(a,b)return a.."g:"..b..":pending"end,
function(a,b,c)if b and(c or a=="lifo")then return 1 end return a==""and 0 or 2 end,
function(a,b)if b~=false and s[23](a.."gordered")=="set"and s[24](a,b)then return"fifo"end local c if s[23](a.."meta")=="hash"then c=s.call("HGET",a.."meta","order")else c=false end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end,
function(a,b,c,d,e)if e~=0 then s[33](a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[25](a,c,b,d)end end,
function(a)return a==false and 0 or tonumber(a)end,
function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[25](a,c,b,(-1))end,
function(a,b)local c=s.call local d=c("HINCRBY",a.."gactive",b,-1)if d<=0 then c("HDEL",a.."gactive",b)end local e=c("HGET",a.."glimit",b)if e==false then return end local f=tonumber(e)if d>=f or d+1<f then return end if c("ZCARD",s[16](a,b))==0 then return end if c("SISMEMBER",a.."paused",b)==1 or s[26](a,b)then return end c("RPUSH",a.."ring",b)end,
function(a)return redis.call("TYPE",a).ok end,
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end,
function(a,b,c,d)local e=s.call local f=s[16](a,b)local g=e("ZADD",f,d,c)s[34](a,b)if g==1 and e("ZCARD",f)==1 and s[27](a,b)then e("RPUSH",a.."ring",b)end end,
function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end,
function(a,b)return s[28](a,b)and not s[26](a,b)end,
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end}
setmetatable(s,{__index=function(_,k)local f if k<=44 then if k<=36 then if k<=32 then if k<=30 then if k<=29 then
f=function(a,b)s.call("ZREM",a.."awaiting",b)end else
f=function(a)return s[35](a)end end else if k<=31 then
f=function(a,b,c)if not s[36](a,b,c)then return false end s[37](a,b,c)return true end else
f=function(a,b,c,d)local e=s.call local f=s[38](a,c)if e("ZCARD",f)==0 then return end if#d==14 and not s[39](a,d)then return end local g=1+s[20](e("HGET",a.."job:"..b,"priority"))if e("ZADD",f,g,b)==1 then s[40](a,c)end end end end else if k<=34 then if k<=33 then
f=function(a,b,c,d,e)local f=s[41](s[42](a,c),d)local g=c~=false and s.call("ZCARD",f.key)==0 if e==1 then s[43](f,b)elseif e==2 then s[44](f,b)else for h,i in ipairs(b)do s[45](f,i)end end if c~=false then s[34](a,c)end if c~=false and g and s[27](a,c)then s.call("RPUSH",a.."ring",c)end end else
f=function(a,b)if s[46](a)then s[47](a,b)end end end else if k<=35 then
f=function(a)local b=s.call if s[23](a.."rest")=="zset"and s[48](a,"")>s[8]()then return true end local c=s[49](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[23](a.."active")=="zset"and b("ZCARD",a.."active")>=c end else
f=function(a,b,c)local d=s[38](a,c)if s.call("ZSCORE",d,b)~="0"then return false end s.call("ZREM",d,b)if#s[50](d)==0 then s[51](a,c)end s[40](a,c)return true end end end end else if k<=40 then if k<=38 then if k<=37 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[25](a,c,b,(-1))end else
f=function(a,b)return a.."g:"..b..":hold"end end else if k<=39 then
f=function(a,b)local c=a.."job:"..b local d=s.call("HGET",c,"state")return d=="awaiting_children"or d=="scheduled"and s[52](c,s.call("HGET",c,"attempts"))end else
f=function(a,b)if s.call("ZCARD",s[16](a,b))==0 or not s[27](a,b)then return end s.call("LREM",a.."ring",0,b)s.call("RPUSH",a.."ring",b)end end end else if k<=42 then if k<=41 then
f=function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{key=a,priority=b,steps=c,exponent=d,edge=c/2-1}end else
f=function(a,b)return b==false and a.."pending"or s[16](a,b)end end else if k<=43 then
f=function(a,b)s[53](a,b,s[54](a,-a.edge,-1,-(a.steps/4))-1,-1)end else
f=function(a,b)s[53](a,b,0,0)if s[55](a,b)then return end local c=s[54](a,a.edge,0,0)if c>0 or not s[56](a,b)then s[53](a,b,c+1,1)end end end end end end else if k<=52 then if k<=48 then if k<=46 then if k<=45 then
f=function(a,b)s[53](a,{b},s[54](a,a.edge,0,-1)+1,0)end else
f=function(a)return s[23](a.."gindex:depths")=="zset"and s[23](a.."gindex:names")=="zset"end end else if k<=47 then
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[57](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[57](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end else
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end end end else if k<=50 then if k<=49 then
f=function(a,b,c)return a~=false and s[6](a,0,b)and tonumber(a)or c end else
f=function(a)return s.call("ZRANGEBYSCORE",a,0,0,"LIMIT",0,1)end end else if k<=51 then
f=function(a,b)local c=s[38](a,b)s.call("ZREM",a.."gheld",b)s[10](c,s.call("ZRANGE",c,0,-1))end else
f=function(a,b)return s[58](s.call("HGET",a,"steps"),b)end end end end else if k<=56 then if k<=54 then if k<=53 then
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[59](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[59](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a.key,unpack(e))e={nil,nil,nil,nil}end end end else
f=function(a,b,c,d)local e=s[59](a,b)local f=s[59](a,c)local g=b<c and s.call("ZRANGE",a.key,e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a.key,e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")return#g==0 and d or s[60](g[2],a.steps)-a.priority*a.steps end end else if k<=55 then
f=function(a,b)local c=#b local d=s[59](a,a.edge)local e=s.call("ZRANGE",a.key,d,a.priority,"BYSCORE","REV","LIMIT",0,c)for f=0,c-1 do if e[f+1]~=b[c-1-f+1]then return false end end return true end else
f=function(a,b)local c=128+#b local d=s.call("ZRANGE",a.key,a.priority,a.priority,"BYSCORE","LIMIT",0,c+1)local e=s[54](a,-1,-a.edge,-(a.steps/4))if#d>c or e+#d>=0 then return false end local f={nil,nil,nil,nil}for g,h in ipairs(b)do f["#"..h]=true end local i={nil,nil,nil,nil}for g,h in ipairs(d)do if f["#"..h]~=true then i[#i+1]=h end end for g,h in ipairs(b)do i[#i+1]=h end s[53](a,i,e+1,1)return true end end end else if k<=58 then if k<=57 then
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[6](c,0,9007199254740991)and tonumber(c)or 0 end else
f=function(a,b)return a~=false and a==b end end else if k<=59 then
f=function(a,b)if b==0 then return s[61](a.priority)end local c=a.priority*a.steps+math.max(-a.edge,math.min(a.edge,b))return c<0 and"-"..s[61](-c)..a.exponent or s[61](c)..a.exponent end else if k<=60 then
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end else
f=function(a)return string.format("%.0f",a)end end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
