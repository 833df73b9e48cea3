--!df flags=allow-undeclared-keys
-- EMQ.SPARK. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=a[1]local f=a[2]local g=b[1]local h=s[3](e)local i=s[4](h,b[2],"EMQSTALE job gone","EMQSTALE step token mismatch")if i~=""then return redis.error_reply(i)end if not s[5](d("HGET",e,"steps"))then return redis.error_reply("EMQSTATE job has no steps")end local j=d("HMGET",e..":steps","version","cancelled")if s[6](j[0+1])~=(b[3]+0)then return 0 end if h[7+1]~=false and j[1+1]==false then return 0 end local k=s[7](f)local l=h[3+1]local m=l~=false or s[8](f)local n=(b[4]+0)if l~=false and b[5]=="1"then s[36](f,g,h,l,n)else s[9](f,g,h,n,s[10](f))end d("HSET",e,"steps",b[2])if b[6]==""then d("HDEL",e..":steps","awaits")else d("HSET",e..":steps","awaits",b[6])end if m then s[11](f,k)end if n<9007199254740991 then s[12](f,g)end return 1 end,
function(a,b)if#a~=2 then return"ERR EMQ.SPARK takes 2 keys"end if#b~=6 then return"ERR wrong number of arguments for 'EMQ.SPARK' command"end if not s[13](b[2],0,9007199254740991)then return"ERR EMQ.SPARK bad argument token"end if not s[13](b[3],0,9007199254740991)then return"ERR EMQ.SPARK bad argument version"end if not s[13](b[4],0,9007199254740991)then return"ERR EMQ.SPARK bad argument due"end if not s[13](b[5],0,1)then return"ERR EMQ.SPARK bad argument children"end local c=a[2]if not s[14](c)or a[1]~=c.."job:"..b[1]then return"ERR EMQ.SPARK keys do not match the wire-4 layout"end return""end,
function(a)local b=s.call("HMGET",a,"attempts","state","owner","group","priority","stalled","deferred","cancel","dedup","wait","parent","reserved","started_at")local c=b[0+1]if b[2+1]==""and c~=false and b[11+1]=="-"..c then b[5+1]=s[15](s[16](b[5+1])+1)b[6+1]=s[15](s[16](b[6+1])-1)b[11+1]=c end return b end,
function(a,b,c,d)local e=a[0+1]if e==false then return c end if b=="0"or e~=b then return d end local f=a[1+1]if f=="active"or f=="pending"and a[2+1]~=false then return""end return"EMQSTATE job is not active"end,
function(a)return a~=false and a~="messages"end,
function(a)return a~=false and s[13](a,0,9007199254740991)and tonumber(a)or 0 end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a)return s.call("HEXISTS",a.."meta","concurrency")==1 end,
function(a,b,c,d,e)local f=s.call local g=a.."job:"..b if e>0 then s[17](a,b,c,d)end s[18](a,b,c)f("HSET",g,"state","scheduled","deferred",s[16](c[6+1])+1)f("ZADD",a.."schedule",d,b)end,
function(a)return s.call("EXISTS",a.."listeners")==0 and 0 or s[19](a)end,
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[37](a)then return end s[20](d)end,
function(a,b)local c=s.call("ZRANGE",a.."schedule",0,0)if#c>0 and c[1]==b then s[20](a.."wake")end end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a)return string.format("%.0f",a)end,
function(a)return a==false and 0 or tonumber(a)end,
function(a,b,c,d)s[38](a,"scheduled",b,c[8+1],{"dueAt",s[15](d)})end,
function(a,b,c)local d=c[3+1]s.call("ZCARD",a.."schedule")if d~=false then s[21](a,{d},1)end if d~=false and s[22](a,d)then s[23](a,b,c,d)else s[24](a,b,c)end end,
function(a)local b=s.call("GET",a.."listeners")if b==false then return 0 end return s[13](b,1,9007199254740991)and tonumber(b)>s[25]()and 2 or 1 end,
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end,
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[26](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end,
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end,
function(a,b,c,d)if c[1+1]=="active"then s.call("ZREM",a.."active",b)else s[27](a,b,c)s[28](a,d)end s.call("HDEL",a.."job:"..b,"owner")s.call("HSET",a.."job:"..b,"held","1")end,
function(a,b,c)local d=c[3+1]local e=a.."job:"..b s[29](a,b,c)if d==false then s.call("HDEL",e,"owner")else s.call("HDEL",e,"owner","held")end if c[11+1]~=false then s.call("HDEL",e,"reserved","drained")end end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a,b)return a.."g:"..b..":pending"end,
function(a,b,c)s[30](a,b,c[3+1])s[31](a.."job:"..b,"stalled",s[16](c[5+1])-1)if c[11+1]~=false then s[31](a.."job:"..b,"deferred",s[16](c[6+1]))end end,
function(a,b)local c=s.call local d=c("HINCRBY",a.."gactive",b,1)local e=c("HGET",a.."glimit",b)if e==false or d~=tonumber(e)then return end if c("ZCARD",s[26](a,b))>0 then c("LREM",a.."ring",1,b)end end,
function(a,b,c)local d=c[3+1]if c[1+1]=="active"then s.call("ZREM",a.."active",b)if d~=false then s[32](a,d)end else s[27](a,b,c)end end,
function(a,b,c)if c==false then return s.call("ZREM",a.."pending",b)end return s[33](a,c,b)end,
function(a,b,c)if c>0 then s.call("HSET",a,b,c)else s.call("HDEL",a,b)end end,
function(a,b)local c=s.call local d=c("HINCRBY",a.."gactive",b,-1)if d<=0 then c("HDEL",a.."gactive",b)end local e=c("HGET",a.."glimit",b)if e==false then return end local f=tonumber(e)if d>=f or d+1<f then return end if c("ZCARD",s[26](a,b))==0 then return end if c("SISMEMBER",a.."paused",b)==1 or s[34](a,b)then return end c("RPUSH",a.."ring",b)end,
function(a,b,c)local d=s.call local e=s[26](a,b)local f=d("ZREM",e,c)if f==1 then s[39](a,b)end if f==1 and d("ZCARD",e)==0 and s[35](a,b)then d("LREM",a.."ring",1,b)end return f end,
function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end,
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end}
setmetatable(s,{__index=function(_,k)local f if k<=47 then if k<=41 then if k<=38 then if k<=36 then
f=function(a,b,c,d,e)s.call("ZCARD",a.."schedule")s[40](a,d)s[24](a,b,c)s.call("HSET",a.."job:"..b,"state","scheduled","deferred",s[16](c[6+1])+1)s.call("ZADD",a.."schedule",e,b)s[41](a,b,d)end else if k<=37 then
f=function(a)return s[42](a)end else
f=function(a,b,c,d,e)e[#e+1]="alias"e[#e+1]=s[43](a,c,d)s[44](a,b,c,e)end end end else if k<=39 then
f=function(a,b)if s[45](a)then s[46](a,b)end end else if k<=40 then
f=function(a,b)if b==false then s.call("ZCARD",a.."pending")else s[21](a,{b},1)end end else
f=function(a,b,c)if not s[22](a,c)then return end s.call("ZADD",s[47](a,c),0,b)s.call("ZADD",a.."gheld",s[25](),c)end end end end else if k<=44 then if k<=42 then
f=function(a)local b=s.call if s[48](a.."rest")=="zset"and s[49](a,"")>s[25]()then return true end local c=s[50](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[48](a.."active")=="zset"and b("ZCARD",a.."active")>=c end else if k<=43 then
f=function(a,b,c)if c==false then return""end local d=s.call("HGET",a.."job:"..b,"alias")return d==false and""or d end else
f=function(a,b,c,d)local e="{\"event\":\""..b.."\",\"job\":"..s[51](c)local f=#d for g=0,f-1,2 do e=e..s[52](d[g+1],d[g+2])end s[53](a,b,c,d,#e)s.call("PUBLISH",a.."events",e.."}")end end end else if k<=45 then
f=function(a)return s[48](a.."gindex:depths")=="zset"and s[48](a.."gindex:names")=="zset"end else if k<=46 then
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[54](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[54](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end else
f=function(a,b)return a.."g:"..b..":hold"end end end end end else if k<=53 then if k<=50 then if k<=48 then
f=function(a)return redis.call("TYPE",a).ok end else if k<=49 then
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end else
f=function(a,b,c)return a~=false and s[13](a,0,b)and tonumber(a)or c end end end else if k<=51 then
f=function(a)local b,c=string.find(a,"^[a-~#-[ !_]*")if c==#a then return'"'..a..'"'end b,c=string.find(a,"^[ -~]*")if c==#a then return'"'..string.gsub(a,'["\\]',"\\%0")..'"'end return'"'..s[55](string.find(a,"[\128-\255]")and s[56](a)or a)..'"'end else if k<=52 then
f=function(a,b)if b==""then return""end local c=#b>1024 and a~="result"return",\""..a.."\":"..s[51](c and string.sub(b,1,1024)or b)end else
f=function(a,b,c,d,e)local f=s.call("HMGET",a.."meta","events_bytes","events_ms")local g=f[1]if g==false or not s[13](g,65536,9007199254740991)then return end local h=a.."stream:events"local i=f[2]local j=s[25]()local k=i~=false and s[13](i,1,j)and j-tonumber(i)or 0 local l=s[15](k).."-0"local m=b=="added"or b=="deduplicated"if not m then s.call("XTRIM",h,"MINID","=",l)end local n=s.call("XREVRANGE",h,"+","-","COUNT",1)local o=#n==0 and 0 or s[57](n[1][2])local p=o+e+64 local q={"sum",s[15](p),"event",b}if c~=""then q[5]="job"q[6]=c end local r=#d for t=0,r-1,2 do local u=d[t+2]if u~=""then q[#q+1]=d[t+1]q[#q+1]=#u>1024 and d[t+1]~="result"and string.sub(u,1,1024)or u end end s.call("XADD",h,"*",unpack(q))if m then s.call("XTRIM",h,"MINID","=",l)end if math.floor(o/8192)~=math.floor(p/8192)then s[58](h,p,tonumber(g)-32768)end end end end end else if k<=56 then if k<=54 then
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[13](c,0,9007199254740991)and tonumber(c)or 0 end else if k<=55 then
f=function(a)local b={["\8"]="\\b",["\9"]="\\t",["\10"]="\\n",["\12"]="\\f",["\13"]="\\r",['"']='\\"',["\\"]="\\\\"}local c=string.gsub(a,'[%z\1-\31"\\]',function(d)return b[d]or string.format("\\u%04x",string.byte(d))end)return c end else
f=function(a)local b,c,d={},1,#a while c<=d do local e=string.byte(a,c)local f,g,h=s[59](e)local i=c local j=e<128 if f then while i-c<f do local k=string.byte(a,i+1)if not k or k<g or k>h then break end g,h=128,191 i=i+1 end j=i-c==f end b[#b+1]=j and string.sub(a,c,i)or"\239\191\189"c=i+1 end return table.concat(b)end end end else if k<=57 then
f=function(a)return a[1]=="sum"and s[13](a[2],0,9007199254740991)and tonumber(a[2])or 0 end else if k<=58 then
f=function(a,b,c)local d=s.call("XRANGE",a,"-","+","COUNT",200)local e=#d local f=""for g=0,e-1 do local h=d[g+1]f=h[1]if b-s[57](h[2])<=c then break end end if f~=""then s.call("XTRIM",a,"MINID","=",f)end end else
f=function(a)if a>=194 and a<=223 then return 1,128,191 end if a==224 then return 2,160,191 end if a==237 then return 2,128,159 end if a>=225 and a<=239 then return 2,128,191 end if a==240 then return 3,144,191 end if a>=241 and a<=243 then return 3,128,191 end if a==244 then return 3,128,143 end return nil end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
