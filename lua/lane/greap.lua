--!df flags=allow-undeclared-keys
-- EMQ.GREAP. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s[3](a[2])local e=s[4](a[1],a[2],b[1],(b[2]+0))s[5](a[2],d)return e end,
function(a,b)if#a~=2 then return"ERR EMQ.GREAP takes 2 keys"end if#b~=2 then return"ERR wrong number of arguments for 'EMQ.GREAP' command"end if not s[6](b[1])then return"ERR EMQ.GREAP bad argument group"end if not s[7](b[2],0,1000)then return"ERR EMQ.GREAP bad argument limit"end local c=a[2]if not s[8](c)or a[1]~=c.."active"then return"ERR EMQ.GREAP keys do not match the wire-4 layout"end return""end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a,b,c,d)local e=s.call if d==0 then return 0 end local f=e("ZRANGEBYSCORE",a,"-inf",s[9](),"LIMIT",0,1000)local g={nil,nil,nil,nil}for h,i in ipairs(f)do if#g<d and e("HGET",b.."job:"..i,"group")==c then g[#g+1]=i end end if#g==0 then return 0 end local j=s[10](b,g)if s[11](b)>0 then s[34](b,g,j,-1)end s[12](a,g)local k=#g local l={nil,nil,nil,nil}for m=0,k-1 do if j[m+1][1]=="active"then s[13](b,c)s[14](b,g[m+1],j[m+1],s[15](j[m+1][4])+1)l[#l+1]=g[m+1]end end s[16](b,l)return#l end,
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[35](a)then return end s[17](d)end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a,b)local c=s.call local d={nil,nil,nil,nil}local e={nil,nil,nil,nil}for f,g in ipairs(b)do local h=c("HMGET",a.."job:"..g,"state","group","priority","stalled","cancel","dedup","wait","parent","deferred","reserved","attempts")if h[4+1]~=false and s[18](c("HGET",a.."job:"..g,"steps"))then h[4+1]=false end local i=h[2]if i~=false then e[#e+1]=i end h[12]=s[19](a,i)and"1"or false d[#d+1]=h end c("ZCARD",a.."pending")s[20](a,e,1)return d end,
function(a)return s.call("EXISTS",a.."listeners")==0 and 0 or s[21](a)end,
function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end,
function(a,b)local c=s.call local d=c("HINCRBY",a.."gactive",b,-1)if d<=0 then c("HDEL",a.."gactive",b)end local e=c("HGET",a.."glimit",b)if e==false then return end local f=tonumber(e)if d>=f or d+1<f then return end if c("ZCARD",s[22](a,b))==0 then return end if c("SISMEMBER",a.."paused",b)==1 or s[23](a,b)then return end c("RPUSH",a.."ring",b)end,
function(a,b,c,d)local e=c[2]local f=a.."job:"..b local g=c[11]if g~=false and s[24](c)then s.call("HSET",f,"state","pending","deferred",s[15](c[9])+1,"owner","","reserved","-"..g)else s[36](f,s.call("HGET",f,"owner"),false)s.call("HSET",f,"state","pending","stalled",d,"owner","")end if c[12]~=false and e~=false then s[25](a,b,e)else s[26](a,b,e,c[3])end end,
function(a)return a==false and 0 or tonumber(a)end,
function(a,b)local c=s[27](a,false)==""do local d=#b-2 while d>=0 do local e=s.call("HMGET",a.."job:"..b[d+1],"group","priority","held","lifo","state")if e[5]=="pending"and e[3]==false and(not c or e[4]~=false)then s[28](a,b[d+1],e[1],s[29](e[2]),1)end d=d-1 end end end,
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end,
function(a)return a~=false and a~="messages"end,
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end,
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[22](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end,
function(a)local b=s.call("GET",a.."listeners")if b==false then return 0 end return s[7](b,1,9007199254740991)and tonumber(b)>s[9]()and 2 or 1 end,
function(a,b)return a.."g:"..b..":pending"end,
function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end,
function(a)return a[10]~=false and a[10]==a[11]end,
function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[30](a,c,b,(-1))end,
function(a,b,c,d)local e=s[27](a,c)==""and s.call("HEXISTS",a.."job:"..b,"lifo")==0 s[28](a,b,c,s[29](d),e and 0 or 1)end,
function(a,b)if b~=false and s[31](a.."gordered")=="set"and s[19](a,b)then return"fifo"end local c if s[31](a.."meta")=="hash"then c=s.call("HGET",a.."meta","order")else c=false end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end,
function(a,b,c,d,e)if e~=0 then s[37](a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[30](a,c,b,d)end end,
function(a)return a==false and 0 or tonumber(a)end,
function(a,b,c,d)local e=s.call local f=s[22](a,b)local g=e("ZADD",f,d,c)s[38](a,b)if g==1 and e("ZCARD",f)==1 and s[32](a,b)then e("RPUSH",a.."ring",b)end end,
function(a)return redis.call("TYPE",a).ok end,
function(a,b)return s[33](a,b)and not s[23](a,b)end,
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end}
setmetatable(s,{__index=function(_,k)local f if k<=51 then if k<=42 then if k<=37 then if k<=35 then if k<=34 then
f=function(a,b,c,d)local e=#b for f=0,e-1 do local g=c[f+1]if g[1]=="active"then local h=s[15](g[4])+(s[24](g)and 0 or 1)s[39](a,"stalled",b[f+1],g[6],{"stalled",s[40](h)})if s[41](g,d)then s[39](a,"dead",b[f+1],g[6],{"error",s[42](g)})end end end end else
f=function(a)return s[43](a)end end else if k<=36 then
f=function(a,b,c)if b==false then return end local d=s.call("HMGET",a,"attempts","started_at","worker","history_next")local e=d[3]local f=b==""and e~=false and e or b if d[2]==false then return end local g="\"startedAt\":"..s[44](d[2])..",\"finishedAt\":"..s[40](s[9]())local h=c==false and"null"or s[45](string.sub(c,1,4096))local i="{\"attempt\":"..s[44](d[1])..","..g..",\"worker\":"..s[45](f)..",\"error\":"..h.."}"local j=d[4]local k=j~=false and s[7](j,0,10-1)and tonumber(j)or 0 local l=k+1<10 and k+1 or 0 s.call("HSET",a,"worker",f,"history:"..s[40](k),i,"history_next",l)end else
f=function(a,b,c,d,e)local f=s[46](s[47](a,c),d)local g=c~=false and s.call("ZCARD",f.key)==0 if e==1 then s[48](f,b)elseif e==2 then s[49](f,b)else for h,i in ipairs(b)do s[50](f,i)end end if c~=false then s[38](a,c)end if c~=false and g and s[32](a,c)then s.call("RPUSH",a.."ring",c)end end end end else if k<=39 then if k<=38 then
f=function(a,b)if s[51](a)then s[52](a,b)end end else
f=function(a,b,c,d,e)e[#e+1]="alias"e[#e+1]=s[53](a,c,d)s[54](a,b,c,e)end end else if k<=40 then
f=function(a)return string.format("%.0f",a)end else if k<=41 then
f=function(a,b)if b<0 or a[1]~="active"then return false end return not s[24](a)and s[15](a[4])+1>=b or a[4+1]~=false end else
f=function(a)return a[4+1]==false and"stalled"or a[4+1]end end end end end else if k<=46 then if k<=44 then if k<=43 then
f=function(a)local b=s.call if s[31](a.."rest")=="zset"and s[55](a,"")>s[9]()then return true end local c=s[56](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[31](a.."active")=="zset"and b("ZCARD",a.."active")>=c end else
f=function(a)return a~=false and s[7](a,0,9007199254740991)and a or"null"end end else if k<=45 then
f=function(a)local b,c=string.find(a,"^[a-~#-[ !_]*")if c==#a then return'"'..a..'"'end b,c=string.find(a,"^[ -~]*")if c==#a then return'"'..string.gsub(a,'["\\]',"\\%0")..'"'end return'"'..s[57](string.find(a,"[\128-\255]")and s[58](a)or a)..'"'end else
f=function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{key=a,priority=b,steps=c,exponent=d,edge=c/2-1}end end end else if k<=48 then if k<=47 then
f=function(a,b)return b==false and a.."pending"or s[22](a,b)end else
f=function(a,b)s[59](a,b,s[60](a,-a.edge,-1,-(a.steps/4))-1,-1)end end else if k<=49 then
f=function(a,b)s[59](a,b,0,0)if s[61](a,b)then return end local c=s[60](a,a.edge,0,0)if c>0 or not s[62](a,b)then s[59](a,b,c+1,1)end end else if k<=50 then
f=function(a,b)s[59](a,{b},s[60](a,a.edge,0,-1)+1,0)end else
f=function(a)return s[31](a.."gindex:depths")=="zset"and s[31](a.."gindex:names")=="zset"end end end end end end else if k<=60 then if k<=55 then if k<=53 then if k<=52 then
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[63](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[63](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end else
f=function(a,b,c)if c==false then return""end local d=s.call("HGET",a.."job:"..b,"alias")return d==false and""or d end end else if k<=54 then
f=function(a,b,c,d)local e="{\"event\":\""..b.."\",\"job\":"..s[45](c)local f=#d for g=0,f-1,2 do e=e..s[64](d[g+1],d[g+2])end s[65](a,b,c,d,#e)s.call("PUBLISH",a.."events",e.."}")end else
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end end end else if k<=57 then if k<=56 then
f=function(a,b,c)return a~=false and s[7](a,0,b)and tonumber(a)or c end else
f=function(a)local b={["\8"]="\\b",["\9"]="\\t",["\10"]="\\n",["\12"]="\\f",["\13"]="\\r",['"']='\\"',["\\"]="\\\\"}local c=string.gsub(a,'[%z\1-\31"\\]',function(d)return b[d]or string.format("\\u%04x",string.byte(d))end)return c end end else if k<=58 then
f=function(a)local b,c,d={},1,#a while c<=d do local e=string.byte(a,c)local f,g,h=s[66](e)local i=c local j=e<128 if f then while i-c<f do local k=string.byte(a,i+1)if not k or k<g or k>h then break end g,h=128,191 i=i+1 end j=i-c==f end b[#b+1]=j and string.sub(a,c,i)or"\239\191\189"c=i+1 end return table.concat(b)end else if k<=59 then
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[67](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[67](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a.key,unpack(e))e={nil,nil,nil,nil}end end end else
f=function(a,b,c,d)local e=s[67](a,b)local f=s[67](a,c)local g=b<c and s.call("ZRANGE",a.key,e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a.key,e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")return#g==0 and d or s[68](g[2],a.steps)-a.priority*a.steps end end end end end else if k<=65 then if k<=62 then if k<=61 then
f=function(a,b)local c=#b local d=s[67](a,a.edge)local e=s.call("ZRANGE",a.key,d,a.priority,"BYSCORE","REV","LIMIT",0,c)for f=0,c-1 do if e[f+1]~=b[c-1-f+1]then return false end end return true end else
f=function(a,b)local c=128+#b local d=s.call("ZRANGE",a.key,a.priority,a.priority,"BYSCORE","LIMIT",0,c+1)local e=s[60](a,-1,-a.edge,-(a.steps/4))if#d>c or e+#d>=0 then return false end local f={nil,nil,nil,nil}for g,h in ipairs(b)do f["#"..h]=true end local i={nil,nil,nil,nil}for g,h in ipairs(d)do if f["#"..h]~=true then i[#i+1]=h end end for g,h in ipairs(b)do i[#i+1]=h end s[59](a,i,e+1,1)return true end end else if k<=63 then
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[7](c,0,9007199254740991)and tonumber(c)or 0 end else if k<=64 then
f=function(a,b)if b==""then return""end local c=#b>1024 and a~="result"return",\""..a.."\":"..s[45](c and string.sub(b,1,1024)or b)end else
f=function(a,b,c,d,e)local f=s.call("HMGET",a.."meta","events_bytes","events_ms")local g=f[1]if g==false or not s[7](g,65536,9007199254740991)then return end local h=a.."stream:events"local i=f[2]local j=s[9]()local k=i~=false and s[7](i,1,j)and j-tonumber(i)or 0 local l=s[40](k).."-0"local m=b=="added"or b=="deduplicated"if not m then s.call("XTRIM",h,"MINID","=",l)end local n=s.call("XREVRANGE",h,"+","-","COUNT",1)local o=#n==0 and 0 or s[69](n[1][2])local p=o+e+64 local q={"sum",s[40](p),"event",b}if c~=""then q[5]="job"q[6]=c end local r=#d for t=0,r-1,2 do local u=d[t+2]if u~=""then q[#q+1]=d[t+1]q[#q+1]=#u>1024 and d[t+1]~="result"and string.sub(u,1,1024)or u end end s.call("XADD",h,"*",unpack(q))if m then s.call("XTRIM",h,"MINID","=",l)end if math.floor(o/8192)~=math.floor(p/8192)then s[70](h,p,tonumber(g)-32768)end end end end end else if k<=67 then if k<=66 then
f=function(a)if a>=194 and a<=223 then return 1,128,191 end if a==224 then return 2,160,191 end if a==237 then return 2,128,159 end if a>=225 and a<=239 then return 2,128,191 end if a==240 then return 3,144,191 end if a>=241 and a<=243 then return 3,128,191 end if a==244 then return 3,128,143 end return nil end else
f=function(a,b)if b==0 then return s[40](a.priority)end local c=a.priority*a.steps+math.max(-a.edge,math.min(a.edge,b))return c<0 and"-"..s[40](-c)..a.exponent or s[40](c)..a.exponent end end else if k<=68 then
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end else if k<=69 then
f=function(a)return a[1]=="sum"and s[7](a[2],0,9007199254740991)and tonumber(a[2])or 0 end else
f=function(a,b,c)local d=s.call("XRANGE",a,"-","+","COUNT",200)local e=#d local f=""for g=0,e-1 do local h=d[g+1]f=h[1]if b-s[69](h[2])<=c then break end end if f~=""then s.call("XTRIM",a,"MINID","=",f)end end end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
