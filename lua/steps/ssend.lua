--!df flags=allow-undeclared-keys
-- EMQ.SSEND. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=a[1]local f=a[2]local g=b[4]local h=d("HMGET",e,"state","steps","group")local i=h[0+1]if i==false then return"gone"end local j=h[1+1]==false if not j and g~=""and d("ZSCORE",e..":sent",g)~=false then return"duplicate"end if i=="dead"or i=="completed"then return"finished"end local k=j and({false,false,false,false,false})or d("HMGET",e..":steps","sent","buffered","buffered_bytes","version","awaits")local l=s[3](s[4]()).."\0"..b[2].."\0"..b[3]local m=s[5](k[1+1])+1 local n=s[5](k[2+1])+#l if m>1000 or n>16777216 then return redis.error_reply("EMQFULL messages of a job")end local o=s[6](f)local p=k[4+1]local q=p~=false and(string.find("\0"..p.."\0","\0"..b[2].."\0",nil,true)or 0)-1>=0 if q then s[7](f,h[2+1])end if i=="active"then s[8](f,"m",b[1])end if j then d("HSET",e,"steps","messages")s[14](e)end local r=s[5](k[0+1])+1 local t=s[5](k[3+1])+1 local u="m:"..s[3](r)d("HSET",e..":steps",u,l,"sent",r,"buffered",m,"buffered_bytes",n,"version",t)if g~=""then d("ZADD",e..":sent",r,g)end if g~=""and d("ZCARD",e..":sent")>10000 then d("ZREMRANGEBYRANK",e..":sent",0,0)end if q then s[15](f,b[1],o)end return"sent"end,
function(a,b)if#a~=2 then return"ERR EMQ.SSEND takes 2 keys"end if#b~=4 then return"ERR wrong number of arguments for 'EMQ.SSEND' command"end if not s[9](b[2])then return"ERR EMQ.SSEND bad argument name"end if b[4]~=""and not s[9](b[4])then return"ERR EMQ.SSEND bad argument key"end local c=a[2]if not s[10](c)or a[1]~=c.."job:"..b[1]then return"ERR EMQ.SSEND keys do not match the wire-4 layout"end return""end,
function(a)return string.format("%.0f",a)end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a)return a~=false and s[11](a,0,9007199254740991)and tonumber(a)or 0 end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a,b)if b==false then s.call("ZCARD",a.."pending")else s[12](a,{b},1)end end,
function(a,b,c)s.call("PUBLISH",a.."control",b..c)end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[13](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end,
function(a,b)return a.."g:"..b..":pending"end}
setmetatable(s,{__index=function(_,k)local f if k<=39 then if k<=26 then if k<=19 then if k<=16 then if k<=14 then
f=function(a)s[16](a)if s.call("EXISTS",a..":dependencies")==0 then s.call("SET",a..":dependencies",0)end end else if k<=15 then
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","attempts","steps")if d[0+1]=="scheduled"and s[17](d[2+1],d[1+1])then s[18](a,b,c)end end else
f=function(a)s.call("DEL",a..":steps",a..":sent")end end end else if k<=17 then
f=function(a,b)return a~=false and a==b end else if k<=18 then
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","group","priority","owner")s[7](a,d[1+1])s.call("ZREM",a.."schedule",b)if d[0+1]=="awaiting_children"then s.call("ZREM",a.."awaiting",b)end s[19](a,b,d)s[20](a,c)end else
f=function(a,b,c)local d=a.."job:"..b s.call("HSET",d,"state","pending")if c[4]~=false then s.call("HDEL",d,"owner")end local e=c[2]if e==false then s[21](a,b,e,c[3])elseif c[1]~="awaiting_children"or not s[22](a,b,e)then s[23](a,b,e,c[3])end end end end end else if k<=22 then if k<=20 then
f=function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[24](a)then return end s[25](d)end else if k<=21 then
f=function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","deferred","awaited_by")local f=s[26](s[27](a,c),e[1]=="0",e[2]~=false)local g=e[3]~=false and e[3]~="1"s[28](a,b,c,s[29](d),f==0 and g and 3 or f)local h=e[4]if c~=false and h~=false then s[30](a,b,c,h)end end else
f=function(a,b,c)if not s[31](a,b,c)then return false end s[32](a,b,c)return true end end end else if k<=24 then if k<=23 then
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=e("HMGET",f,"held","due","steps")if g[1+1]~=false then e("HDEL",f,"due")end if g[0+1]==false then if g[2+1]==false or not s[22](a,b,c)then s[21](a,b,c,d)end return end s[33](a,b,c)s[34](a,c)end else
f=function(a)return s[35](a)end end else if k<=25 then
f=function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end else
f=function(a,b,c)if b and(c or a=="lifo")then return 1 end return a==""and 0 or 2 end end end end end else if k<=32 then if k<=29 then if k<=27 then
f=function(a,b)if b~=false and s[36](a.."gordered")=="set"and s[37](a,b)then return"fifo"end local c if s[36](a.."meta")=="hash"then c=s.call("HGET",a.."meta","order")else c=false end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end else if k<=28 then
f=function(a,b,c,d,e)if e~=0 then s[38](a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[39](a,c,b,d)end end else
f=function(a)return a==false and 0 or tonumber(a)end end end else if k<=30 then
f=function(a,b,c,d)local e=s.call local f=s[40](a,c)if e("ZCARD",f)==0 then return end if#d==14 and not s[41](a,d)then return end local g=1+s[29](e("HGET",a.."job:"..b,"priority"))if e("ZADD",f,g,b)==1 then s[42](a,c)end end else if k<=31 then
f=function(a,b,c)local d=s[40](a,c)if s.call("ZSCORE",d,b)~="0"then return false end s.call("ZREM",d,b)if#s[43](d)==0 then s[44](a,c)end s[42](a,c)return true end else
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[39](a,c,b,(-1))end end end end else if k<=35 then if k<=33 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[39](a,c,b,(-1))end else if k<=34 then
f=function(a,b)local c=s.call local d=c("HINCRBY",a.."gactive",b,-1)if d<=0 then c("HDEL",a.."gactive",b)end local e=c("HGET",a.."glimit",b)if e==false then return end local f=tonumber(e)if d>=f or d+1<f then return end if c("ZCARD",s[13](a,b))==0 then return end if c("SISMEMBER",a.."paused",b)==1 or s[45](a,b)then return end c("RPUSH",a.."ring",b)end else
f=function(a)local b=s.call if s[36](a.."rest")=="zset"and s[46](a,"")>s[4]()then return true end local c=s[47](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[36](a.."active")=="zset"and b("ZCARD",a.."active")>=c end end end else if k<=37 then if k<=36 then
f=function(a)return redis.call("TYPE",a).ok end else
f=function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end end else if k<=38 then
f=function(a,b,c,d,e)local f=s[48](s[49](a,c),d)local g=c~=false and s.call("ZCARD",f.key)==0 if e==1 then s[50](f,b)elseif e==2 then s[51](f,b)else for h,i in ipairs(b)do s[52](f,i)end end if c~=false then s[53](a,c)end if c~=false and g and s[54](a,c)then s.call("RPUSH",a.."ring",c)end end else
f=function(a,b,c,d)local e=s.call local f=s[13](a,b)local g=e("ZADD",f,d,c)s[53](a,b)if g==1 and e("ZCARD",f)==1 and s[54](a,b)then e("RPUSH",a.."ring",b)end end end end end end end else if k<=52 then if k<=45 then if k<=42 then if k<=40 then
f=function(a,b)return a.."g:"..b..":hold"end else if k<=41 then
f=function(a,b)local c=a.."job:"..b local d=s.call("HGET",c,"state")return d=="awaiting_children"or d=="scheduled"and s[55](c,s.call("HGET",c,"attempts"))end else
f=function(a,b)if s.call("ZCARD",s[13](a,b))==0 or not s[54](a,b)then return end s.call("LREM",a.."ring",0,b)s.call("RPUSH",a.."ring",b)end end end else if k<=43 then
f=function(a)return s.call("ZRANGEBYSCORE",a,0,0,"LIMIT",0,1)end else if k<=44 then
f=function(a,b)local c=s[40](a,b)s.call("ZREM",a.."gheld",b)s[56](c,s.call("ZRANGE",c,0,-1))end else
f=function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end end end end else if k<=48 then if k<=46 then
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end else if k<=47 then
f=function(a,b,c)return a~=false and s[11](a,0,b)and tonumber(a)or c end else
f=function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{key=a,priority=b,steps=c,exponent=d,edge=c/2-1}end end end else if k<=50 then if k<=49 then
f=function(a,b)return b==false and a.."pending"or s[13](a,b)end else
f=function(a,b)s[57](a,b,s[58](a,-a.edge,-1,-(a.steps/4))-1,-1)end end else if k<=51 then
f=function(a,b)s[57](a,b,0,0)if s[59](a,b)then return end local c=s[58](a,a.edge,0,0)if c>0 or not s[60](a,b)then s[57](a,b,c+1,1)end end else
f=function(a,b)s[57](a,{b},s[58](a,a.edge,0,-1)+1,0)end end end end end else if k<=59 then if k<=55 then if k<=53 then
f=function(a,b)if s[61](a)then s[62](a,b)end end else if k<=54 then
f=function(a,b)return s[63](a,b)and not s[45](a,b)end else
f=function(a,b)return s[17](s.call("HGET",a,"steps"),b)end end end else if k<=57 then if k<=56 then
f=function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end else
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[64](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[64](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a.key,unpack(e))e={nil,nil,nil,nil}end end end end else if k<=58 then
f=function(a,b,c,d)local e=s[64](a,b)local f=s[64](a,c)local g=b<c and s.call("ZRANGE",a.key,e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a.key,e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")return#g==0 and d or s[65](g[2],a.steps)-a.priority*a.steps end else
f=function(a,b)local c=#b local d=s[64](a,a.edge)local e=s.call("ZRANGE",a.key,d,a.priority,"BYSCORE","REV","LIMIT",0,c)for f=0,c-1 do if e[f+1]~=b[c-1-f+1]then return false end end return true end end end end else if k<=62 then if k<=60 then
f=function(a,b)local c=128+#b local d=s.call("ZRANGE",a.key,a.priority,a.priority,"BYSCORE","LIMIT",0,c+1)local e=s[58](a,-1,-a.edge,-(a.steps/4))if#d>c or e+#d>=0 then return false end local f={nil,nil,nil,nil}for g,h in ipairs(b)do f["#"..h]=true end local i={nil,nil,nil,nil}for g,h in ipairs(d)do if f["#"..h]~=true then i[#i+1]=h end end for g,h in ipairs(b)do i[#i+1]=h end s[57](a,i,e+1,1)return true end else if k<=61 then
f=function(a)return s[36](a.."gindex:depths")=="zset"and s[36](a.."gindex:names")=="zset"end else
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[66](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[66](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end end end else if k<=64 then if k<=63 then
f=function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end else
f=function(a,b)if b==0 then return s[3](a.priority)end local c=a.priority*a.steps+math.max(-a.edge,math.min(a.edge,b))return c<0 and"-"..s[3](-c)..a.exponent or s[3](c)..a.exponent end end else if k<=65 then
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end else
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[11](c,0,9007199254740991)and tonumber(c)or 0 end end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
