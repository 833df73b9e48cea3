--!df flags=allow-undeclared-keys
-- EMQ.GIVEBACK. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=4 then c="ERR EMQ.GIVEBACK takes 4 keys"break end if#b~=2 then c="ERR wrong number of arguments for 'EMQ.GIVEBACK' command"break end if not s[2](b[2],0,9007199254740991)then c="ERR EMQ.GIVEBACK bad argument token"break end local d=a[4]if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."active"or a[2]~=d.."job:"..b[1]or a[3]~=d.."pending"then c="ERR EMQ.GIVEBACK keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=(
function(a)local b=s.call("HMGET",a,"attempts","state","owner","group","priority","stalled","deferred","cancel","dedup","wait","parent","reserved","started_at")local c=b[1]if b[3]==""and c~=false and b[12]=="-"..c then do local d=6 local e=b[6]local f=(e==false and 0 or tonumber(e))+1 b[d]=string.format("%.0f",f)end do local d=7 local e=b[7]local f=(e==false and 0 or tonumber(e))-1 b[d]=string.format("%.0f",f)end b[12]=c end return b end)(a[2])local e=(
function(a,b,c,d)local e=a[1]if e==false then return c end if b=="0"or e~=b then return d end local f=a[2]if f=="active"or f=="pending"and a[3]~=false then return""end return"EMQSTATE job is not active"end)(d,b[2],"EMQSTALE job gone","EMQSTALE giveback token mismatch")if e~=""then return redis.error_reply(e)end local f do local g=a[4]f=s.call("HEXISTS",g.."meta","paused")==0 end;(
function(a,b,c)local d=s.call local e=a.."job:"..b local f=c[4];(
function(a,b)if b==false then s.call("ZCARD",a.."pending")else (
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=a.."g:"..h..":pending"if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end)(a,{b},1)end end)(a,f)local g=s[3](a,f);(
function(a,b,c)local d=s.call local e=c[4]local f=a.."job:"..b;(
function(a,b,c)local d=c[4]if c[2]=="active"then s.call("ZREM",a.."active",b)if d~=false then (
function(a,b)local c=s.call local d=c("HINCRBY",a.."gactive",b,-1)if d<=0 then c("HDEL",a.."gactive",b)end local e=c("HGET",a.."glimit",b)if e==false then return end local f=tonumber(e)if d>=f or d+1<f then return end if c("ZCARD",a.."g:"..b..":pending")==0 then return end if c("SISMEMBER",a.."paused",b)==1 or s.call("ZSCORE",a.."rest",b)~=false then return end c("RPUSH",a.."ring",b)end)(a,d)end else (
function(a,b,c)(
function(a,b,c)if c==false then return s.call("ZREM",a.."pending",b)end return (
function(a,b,c)local d=s.call local e=a.."g:"..b..":pending"local f=d("ZREM",e,c)if f==1 then do if s[8](a)then s[9](a,b)end end end if f==1 and d("ZCARD",e)==0 and s[7](a,b)then d("LREM",a.."ring",1,b)end return f end)(a,c,b)end)(a,b,c[4])do local d=a.."job:"..b local e=c[6];s[6](d,"stalled",(e==false and 0 or tonumber(e))-1)end if c[12]~=false then do local d=a.."job:"..b local e=c[7];s[6](d,"deferred",e==false and 0 or tonumber(e))end end end)(a,b,c)end end)(a,b,c)if e==false then d("HDEL",f,"owner")else d("HDEL",f,"owner","held")end if c[12]~=false then d("HDEL",f,"reserved","drained")end end)(a,b,c)do local h=c[7]d("HSET",e,"state","pending","deferred",(h==false and 0 or tonumber(h))+1)end if g and f~=false then (
function(a,b,c)s.call("HSET",a.."job:"..b,"held","1");s[4](a,c,b,-1)end)(a,b,f)else (
function(a,b,c,d)local e=(
function(a,b)do local c=b~=false if c then local d=a.."gordered"c=redis.call("TYPE",d).ok=="set"end if c and s[3](a,b)then return"fifo"end end local c do local d=a.."meta"if redis.call("TYPE",d).ok=="hash"then c=s.call("HGET",a.."meta","order")else c=false end end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end)(a,c)==""and s.call("HEXISTS",a.."job:"..b,"lifo")==0;(
function(a,b,c,d,e)if e~=0 then (
function(a,b,c,d,e)local f=s.call local g=(
function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{c,a,d,b,c/2-1}end)((
function(a,b)return b==false and a.."pending"or a.."g:"..b..":pending"end)(a,c),d)local h=c~=false and f("ZCARD",g[2])==0 if e==1 then do s[11](g,b,s[12](g,-g[5],-1,-(g[1]/4))-1,-1)end elseif e==2 then repeat s[11](g,b,0,0)do local i repeat local j local k=#b local l=s[13](g,g[5])local m=f("ZRANGE",g[2],l,g[4],"BYSCORE","REV","LIMIT",0,k)for n=0,k-1 do if m[n+1]~=b[k-1-n+1]then i=false j=true break end end if j then break end i=true until true if i then break end end local i=s[12](g,g[5],0,0)do local j=i>0 if not j then local k repeat local l=128+#b local m=f("ZRANGE",g[2],g[4],g[4],"BYSCORE","LIMIT",0,l+1)local n=s[12](g,-1,-g[5],-(g[1]/4))if#m>l or n+#m>=0 then k=false break end local o={nil,nil,nil,nil}for p,q in ipairs(b)do o["#"..q]=true end local p={nil,nil,nil,nil}for q,r in ipairs(m)do if o["#"..r]~=true then p[#p+1]=r end end for q,r in ipairs(b)do p[#p+1]=r end;s[11](g,p,n+1,1)k=true until true j=not k end if j then s[11](g,b,i+1,1)end end until true else for i,j in ipairs(b)do do s[11](g,{j},s[12](g,g[5],0,-1)+1,0)end end end if c~=false then do if s[8](a)then s[9](a,c)end end end if c~=false and h and s[5](a,c)then f("RPUSH",a.."ring",c)end end)(a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[4](a,c,b,d)end end)(a,b,c,d==false and 0 or tonumber(d),e and 0 or 1)end)(a,b,f,c[5])end end)(a[4],b[1],d);(
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and (
function(a)local b=s.call do local c=a.."rest"if redis.call("TYPE",c).ok=="zset"and (
function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end)(a,"")>(s.instant or (
function()local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)return s.instant end)())then return true end end local c=(
function(a,b,c)return a~=false and s[2](a,0,b)and tonumber(a)or c end)(b("HGET",a.."meta","concurrency"),9007199254740991,0)do local d=c>0 if d then local e=a.."active"d=redis.call("TYPE",e).ok=="zset"end return d and b("ZCARD",a.."active")>=c end end)(a)then return end;(
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end)(d)end)(a[4],f)return 1 end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end,
function(a,b,c,d)local e=s.call local f=a.."g:"..b..":pending"local g=e("ZADD",f,d,c)do if s[8](a)then s[9](a,b)end end if g==1 and e("ZCARD",f)==1 and s[5](a,b)then e("RPUSH",a.."ring",b)end end,
function(a,b)return s[7](a,b)and not(s.call("ZSCORE",a.."rest",b)~=false)end,
function(a,b,c)if c>0 then s.call("HSET",a,b,c)else s.call("HDEL",a,b)end end,
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end}
setmetatable(s,{__index=function(_,k)local f if k<=10 then if k<=8 then
f=function(a)do local b=a.."gindex:depths"local c=redis.call("TYPE",b).ok=="zset"if c then local d=a.."gindex:names"c=redis.call("TYPE",d).ok=="zset"end return c end end else if k<=9 then
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[10](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[10](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end else
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[2](c,0,9007199254740991)and tonumber(c)or 0 end end end else if k<=11 then
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[13](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[13](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a[2],unpack(e))e={nil,nil,nil,nil}end end end else if k<=12 then
f=function(a,b,c,d)local e=s[13](a,b)local f=s[13](a,c)local g=b<c and s.call("ZRANGE",a[2],e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a[2],e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")do local h=#g==0 and d if not h then local i=g[2]local j=a[1]h=math.floor(tonumber(i)*j+0.5)-a[4]*a[1]end return h end end else
f=function(a,b)if b==0 then do local c=a[4]do return string.format("%.0f",c)end end end local c=a[4]*a[1]+math.max(-a[5],math.min(a[5],b))do local d=c<0 if d then local e=-c d="-"..string.format("%.0f",e)..a[3]end return d or string.format("%.0f",c)..a[3]end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
