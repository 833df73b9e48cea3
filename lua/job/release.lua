--!df flags=allow-undeclared-keys
-- EMQ.RELEASE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=4 then c="ERR EMQ.RELEASE takes 4 keys"break end if#b<1 or#b>2 then c="ERR wrong number of arguments for 'EMQ.RELEASE' command"break end if#b>1 and b[2]~="keep"then c="ERR EMQ.RELEASE bad argument turn"break end local d=a[4]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."job:"..b[1]or a[2]~=d.."schedule"or a[3]~=d.."pending"then c="ERR EMQ.RELEASE keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=s.call local e=d("HMGET",a[1],"state","group","priority","owner","attempts","steps")if e[1]==false then return-1 end if e[1]=="pending"and d("HDEL",a[1],"due")==1 then return 1 end if e[1]~="scheduled"then return redis.error_reply("EMQSTATE not scheduled")end if#b>1 and (
function(a,b)local c=s.call("ZSCORE",a.."schedule",b)return c~=false and s[3](c,9007199254740991,9007199254740991)and s.call("HEXISTS",a.."job:"..b,"follows")==1 end)(a[4],b[1])then d("HDEL",a[1],"follow_at")return 1 end local f do local g=a[4]f=s.call("HEXISTS",g.."meta","paused")==0 end;(
function(a,b)if b==false then s.call("ZCARD",a.."pending")else (
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=a.."g:"..h..":pending"if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end)(a,{b},1)end end)(a[4],e[2])d("ZREM",a[2],b[1])do local g=e[6]local h=e[5]if g~=false and g==h then (
function(a,b)s.call("HDEL",a..":steps","due")s.call("HSET",a..":steps","due",b)end)(a[1],s.instant or s[2]())end end;(
function(a,b,c)local d=s.call local e=a.."job:"..b d("HSET",e,"state","pending")if c[4]~=false then d("HDEL",e,"owner")end local f=c[2]if f==false then s[4](a,b,f,c[3])elseif c[1]~="awaiting_children"or not s[7](a,b,f)then do local g=c[3]repeat local h=d local i=a.."job:"..b local j=h("HMGET",i,"held","due","steps")if j[2]~=false then h("HDEL",i,"due")end if j[1]==false then if j[3]==false or not s[7](a,b,f)then s[4](a,b,f,g)end break end;(
function(a,b,c)s.call("HSET",a.."job:"..b,"held","1");s[5](a,c,b,-1)end)(a,b,f);(
function(a,b)local c=s.call local d=c("HINCRBY",a.."gactive",b,-1)if d<=0 then c("HDEL",a.."gactive",b)end local e=c("HGET",a.."glimit",b)if e==false then return end local f=tonumber(e)if d>=f or d+1<f then return end if c("ZCARD",a.."g:"..b..":pending")==0 then return end if c("SISMEMBER",a.."paused",b)==1 or s.call("ZSCORE",a.."rest",b)~=false then return end c("RPUSH",a.."ring",b)end)(a,f)until true end end end)(a[4],b[1],e);(
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and (
function(a)local b=s.call do local c=a.."rest"if redis.call("TYPE",c).ok=="zset"and (
function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end)(a,"")>(s.instant or s[2]())then return true end end local c=(
function(a,b,c)return a~=false and s[3](a,0,b)and tonumber(a)or c end)(b("HGET",a.."meta","concurrency"),9007199254740991,0)do local d=c>0 if d then local e=a.."active"d=redis.call("TYPE",e).ok=="zset"end return d and b("ZCARD",a.."active")>=c end end)(a)then return end;(
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end)(d)end)(a[4],f)return 1 end,
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","deferred","awaited_by")local f=(
function(a,b,c)if b and(c or a=="lifo")then return 1 end return a==""and 0 or 2 end)((
function(a,b)do local c=b~=false if c then local d=a.."gordered"c=redis.call("TYPE",d).ok=="set"end if c and (
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end)(a,b)then return"fifo"end end local c do local d=a.."meta"if redis.call("TYPE",d).ok=="hash"then c=s.call("HGET",a.."meta","order")else c=false end end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end)(a,c),e[1]=="0",e[2]~=false)local g=e[3]~=false and e[3]~="1";(
function(a,b,c,d,e)if e~=0 then (
function(a,b,c,d,e)local f=s.call local g=(
function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{c,a,d,b,c/2-1}end)((
function(a,b)return b==false and a.."pending"or a.."g:"..b..":pending"end)(a,c),d)local h=c~=false and f("ZCARD",g[2])==0 if e==1 then do s[11](g,b,s[12](g,-g[5],-1,-(g[1]/4))-1,-1)end elseif e==2 then repeat s[11](g,b,0,0)do local i repeat local j local k=#b local l=s[13](g,g[5])local m=f("ZRANGE",g[2],l,g[4],"BYSCORE","REV","LIMIT",0,k)for n=0,k-1 do if m[n+1]~=b[k-1-n+1]then i=false j=true break end end if j then break end i=true until true if i then break end end local i=s[12](g,g[5],0,0)do local j=i>0 if not j then local k repeat local l=128+#b local m=f("ZRANGE",g[2],g[4],g[4],"BYSCORE","LIMIT",0,l+1)local n=s[12](g,-1,-g[5],-(g[1]/4))if#m>l or n+#m>=0 then k=false break end local o={nil,nil,nil,nil}for p,q in ipairs(b)do o["#"..q]=true end local p={nil,nil,nil,nil}for q,r in ipairs(m)do if o["#"..r]~=true then p[#p+1]=r end end for q,r in ipairs(b)do p[#p+1]=r end;s[11](g,p,n+1,1)k=true until true j=not k end if j then s[11](g,b,i+1,1)end end until true else for i,j in ipairs(b)do do s[11](g,{j},s[12](g,g[5],0,-1)+1,0)end end end if c~=false then do if s[9](a)then s[10](a,c)end end end if c~=false and h and s[6](a,c)then f("RPUSH",a.."ring",c)end end)(a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[5](a,c,b,d)end end)(a,b,c,d==false and 0 or tonumber(d),f==0 and g and 3 or f)local h=e[4]if c~=false and h~=false then (
function(a,b,c,d)local e=s.call local f=a.."g:"..c..":hold"if e("ZCARD",f)==0 then return end if#d==14 and not (
function(a,b)local c=a.."job:"..b local d=s.call("HGET",c,"state")return d=="awaiting_children"or d=="scheduled"and (
function(a,b)do local c=s.call("HGET",a,"steps")do return c~=false and c==b end end end)(c,s.call("HGET",c,"attempts"))end)(a,d)then return end local g do local h=e("HGET",a.."job:"..b,"priority")g=1+(h==false and 0 or tonumber(h))end if e("ZADD",f,g,b)==1 then s[8](a,c)end end)(a,b,c,h)end end,
function(a,b,c,d)local e=s.call local f=a.."g:"..b..":pending"local g=e("ZADD",f,d,c)do if s[9](a)then s[10](a,b)end end if g==1 and e("ZCARD",f)==1 and s[6](a,b)then e("RPUSH",a.."ring",b)end end,
function(a,b)return (
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end)(a,b)and not(s.call("ZSCORE",a.."rest",b)~=false)end}
setmetatable(s,{__index=function(_,k)local f if k<=10 then if k<=8 then if k<=7 then
f=function(a,b,c)if not (
function(a,b,c)local d=s.call local e=a.."g:"..c..":hold"if d("ZSCORE",e,b)~="0"then return false end d("ZREM",e,b)if#d("ZRANGEBYSCORE",e,0,0,"LIMIT",0,1)==0 then (
function(a,b)local c=a.."g:"..b..":hold"s.call("ZREM",a.."gheld",b);(
function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end)(c,s.call("ZRANGE",c,0,-1))end)(a,c)end;s[8](a,c)return true end)(a,b,c)then return false end;(
function(a,b,c)s.call("HSET",a.."job:"..b,"held","1");s[5](a,c,b,-1)end)(a,b,c)return true end else
f=function(a,b)local c=s.call if c("ZCARD",a.."g:"..b..":pending")==0 or not s[6](a,b)then return end c("LREM",a.."ring",0,b)c("RPUSH",a.."ring",b)end end else if k<=9 then
f=function(a)do local b=a.."gindex:depths"local c=redis.call("TYPE",b).ok=="zset"if c then local d=a.."gindex:names"c=redis.call("TYPE",d).ok=="zset"end return c end end else
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[14](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[14](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end end end else if k<=12 then if k<=11 then
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[13](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[13](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a[2],unpack(e))e={nil,nil,nil,nil}end end end else
f=function(a,b,c,d)local e=s[13](a,b)local f=s[13](a,c)local g=b<c and s.call("ZRANGE",a[2],e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a[2],e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")do local h=#g==0 and d if not h then local i=g[2]local j=a[1]h=math.floor(tonumber(i)*j+0.5)-a[4]*a[1]end return h end end end else if k<=13 then
f=function(a,b)if b==0 then do local c=a[4]do return string.format("%.0f",c)end end end local c=a[4]*a[1]+math.max(-a[5],math.min(a[5],b))do local d=c<0 if d then local e=-c d="-"..string.format("%.0f",e)..a[3]end return d or string.format("%.0f",c)..a[3]end end else
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[3](c,0,9007199254740991)and tonumber(c)or 0 end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
