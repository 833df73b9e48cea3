--!df flags=allow-undeclared-keys
-- EMQ.GIVEBACK. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s[3](a[2])local e=s[4](d,b[2],"EMQSTALE job gone","EMQSTALE giveback token mismatch")if e~=""then return redis.error_reply(e)end local f=s[5](a[4])s[6](a[4],b[1],d)s[7](a[4],f)return 1 end,
function(a,b)if#a~=4 then return"ERR EMQ.GIVEBACK takes 4 keys"end if#b~=2 then return"ERR wrong number of arguments for 'EMQ.GIVEBACK' command"end if not s[8](b[2],0,9007199254740991)then return"ERR EMQ.GIVEBACK bad argument token"end local c=a[4]if not s[9](c)or a[1]~=c.."active"or a[2]~=c.."job:"..b[1]or a[3]~=c.."pending"then return"ERR EMQ.GIVEBACK keys do not match the wire-4 layout"end return""end,
function(a)local b=s.call("HMGET",a,"attempts","state","owner","group","priority","stalled","deferred","cancel","dedup","wait","parent","reserved","started_at")local c=b[0+1]if b[2+1]==""and c~=false and b[11+1]=="-"..c then b[5+1]=s[10](s[11](b[5+1])+1)b[6+1]=s[10](s[11](b[6+1])-1)b[11+1]=c end return b end,
function(a,b,c,d)local e=a[0+1]if e==false then return c end if b=="0"or e~=b then return d end local f=a[1+1]if f=="active"or f=="pending"and a[2+1]~=false then return""end return"EMQSTATE job is not active"end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a,b,c)local d=s.call local e=a.."job:"..b local f=c[3+1]s[12](a,f)local g=s[13](a,f)s[14](a,b,c)d("HSET",e,"state","pending","deferred",s[11](c[6+1])+1)if g and f~=false then s[15](a,b,f)else s[16](a,b,f,c[4+1])end end,
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[34](a)then return end s[17](d)end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a)return string.format("%.0f",a)end,
function(a)return a==false and 0 or tonumber(a)end,
function(a,b)if b==false then s.call("ZCARD",a.."pending")else s[18](a,{b},1)end end,
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end,
function(a,b,c)local d=c[3+1]local e=a.."job:"..b s[19](a,b,c)if d==false then s.call("HDEL",e,"owner")else s.call("HDEL",e,"owner","held")end if c[11+1]~=false then s.call("HDEL",e,"reserved","drained")end end,
function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[20](a,c,b,(-1))end,
function(a,b,c,d)local e=s[21](a,c)==""and s.call("HEXISTS",a.."job:"..b,"lifo")==0 s[22](a,b,c,s[23](d),e and 0 or 1)end,
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end,
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[24](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end,
function(a,b,c)local d=c[3+1]if c[1+1]=="active"then s.call("ZREM",a.."active",b)if d~=false then s[25](a,d)end else s[26](a,b,c)end end,
function(a,b,c,d)local e=s.call local f=s[24](a,b)local g=e("ZADD",f,d,c)s[35](a,b)if g==1 and e("ZCARD",f)==1 and s[27](a,b)then e("RPUSH",a.."ring",b)end end,
function(a,b)if b~=false and s[28](a.."gordered")=="set"and s[13](a,b)then return"fifo"end local c if s[28](a.."meta")=="hash"then c=s.call("HGET",a.."meta","order")else c=false end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end,
function(a,b,c,d,e)if e~=0 then s[36](a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[20](a,c,b,d)end end,
function(a)return a==false and 0 or tonumber(a)end,
function(a,b)return a.."g:"..b..":pending"end,
function(a,b)local c=s.call local d=c("HINCRBY",a.."gactive",b,-1)if d<=0 then c("HDEL",a.."gactive",b)end local e=c("HGET",a.."glimit",b)if e==false then return end local f=tonumber(e)if d>=f or d+1<f then return end if c("ZCARD",s[24](a,b))==0 then return end if c("SISMEMBER",a.."paused",b)==1 or s[29](a,b)then return end c("RPUSH",a.."ring",b)end,
function(a,b,c)s[30](a,b,c[3+1])s[31](a.."job:"..b,"stalled",s[11](c[5+1])-1)if c[11+1]~=false then s[31](a.."job:"..b,"deferred",s[11](c[6+1]))end end,
function(a,b)return s[32](a,b)and not s[29](a,b)end,
function(a)return redis.call("TYPE",a).ok end,
function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end,
function(a,b,c)if c==false then return s.call("ZREM",a.."pending",b)end return s[33](a,c,b)end,
function(a,b,c)if c>0 then s.call("HSET",a,b,c)else s.call("HDEL",a,b)end end,
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end,
function(a,b,c)local d=s.call local e=s[24](a,b)local f=d("ZREM",e,c)if f==1 then s[35](a,b)end if f==1 and d("ZCARD",e)==0 and s[32](a,b)then d("LREM",a.."ring",1,b)end return f end}
setmetatable(s,{__index=function(_,k)local f if k<=43 then if k<=38 then if k<=35 then if k<=34 then
f=function(a)return s[37](a)end else
f=function(a,b)if s[38](a)then s[39](a,b)end end end else if k<=36 then
f=function(a,b,c,d,e)local f=s[40](s[41](a,c),d)local g=c~=false and s.call("ZCARD",f.key)==0 if e==1 then s[42](f,b)elseif e==2 then s[43](f,b)else for h,i in ipairs(b)do s[44](f,i)end end if c~=false then s[35](a,c)end if c~=false and g and s[27](a,c)then s.call("RPUSH",a.."ring",c)end end else if k<=37 then
f=function(a)local b=s.call if s[28](a.."rest")=="zset"and s[45](a,"")>s[46]()then return true end local c=s[47](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[28](a.."active")=="zset"and b("ZCARD",a.."active")>=c end else
f=function(a)return s[28](a.."gindex:depths")=="zset"and s[28](a.."gindex:names")=="zset"end end end end else if k<=40 then if k<=39 then
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[48](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[48](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end else
f=function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{key=a,priority=b,steps=c,exponent=d,edge=c/2-1}end end else if k<=41 then
f=function(a,b)return b==false and a.."pending"or s[24](a,b)end else if k<=42 then
f=function(a,b)s[49](a,b,s[50](a,-a.edge,-1,-(a.steps/4))-1,-1)end else
f=function(a,b)s[49](a,b,0,0)if s[51](a,b)then return end local c=s[50](a,a.edge,0,0)if c>0 or not s[52](a,b)then s[49](a,b,c+1,1)end end end end end end else if k<=48 then if k<=45 then if k<=44 then
f=function(a,b)s[49](a,{b},s[50](a,a.edge,0,-1)+1,0)end else
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end end else if k<=46 then
f=function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end else if k<=47 then
f=function(a,b,c)return a~=false and s[8](a,0,b)and tonumber(a)or c end else
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[8](c,0,9007199254740991)and tonumber(c)or 0 end end end end else if k<=51 then if k<=49 then
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[53](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[53](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a.key,unpack(e))e={nil,nil,nil,nil}end end end else if k<=50 then
f=function(a,b,c,d)local e=s[53](a,b)local f=s[53](a,c)local g=b<c and s.call("ZRANGE",a.key,e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a.key,e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")return#g==0 and d or s[54](g[2],a.steps)-a.priority*a.steps end else
f=function(a,b)local c=#b local d=s[53](a,a.edge)local e=s.call("ZRANGE",a.key,d,a.priority,"BYSCORE","REV","LIMIT",0,c)for f=0,c-1 do if e[f+1]~=b[c-1-f+1]then return false end end return true end end end else if k<=52 then
f=function(a,b)local c=128+#b local d=s.call("ZRANGE",a.key,a.priority,a.priority,"BYSCORE","LIMIT",0,c+1)local e=s[50](a,-1,-a.edge,-(a.steps/4))if#d>c or e+#d>=0 then return false end local f={nil,nil,nil,nil}for g,h in ipairs(b)do f["#"..h]=true end local i={nil,nil,nil,nil}for g,h in ipairs(d)do if f["#"..h]~=true then i[#i+1]=h end end for g,h in ipairs(b)do i[#i+1]=h end s[49](a,i,e+1,1)return true end else if k<=53 then
f=function(a,b)if b==0 then return s[10](a.priority)end local c=a.priority*a.steps+math.max(-a.edge,math.min(a.edge,b))return c<0 and"-"..s[10](-c)..a.exponent or s[10](c)..a.exponent end else
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
