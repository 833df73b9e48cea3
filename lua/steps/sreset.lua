--!df flags=allow-undeclared-keys
-- EMQ.SRESET. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=a[1]local f=a[2]local g=s[3](e)local h=s[4](g,b[2],"EMQSTALE job gone","EMQSTALE step token mismatch")if h~=""then return redis.error_reply(h)end if g[7+1]~=false then return 0 end local i=s[5](f)if d("HEXISTS",e,"steps")==0 then s[31](e)end local j=s[6](e..":steps")s[7](f,b[1],g,s[8](),0)d("DEL",e..":steps",e..":children",e..":processed",e..":unsuccessful",e..":failed")d("SET",e..":dependencies",0)s[9](e..":steps",j)d("HDEL",e,"stalled","last_error")d("HSET",e,"steps",b[2],"suspended","1","deferred",b[2])if#b>2 then d("HSET",e,"payload",b[3])end s[32](f,b[1],i)return 1 end,
function(a,b)if#a~=2 then return"ERR EMQ.SRESET takes 2 keys"end if#b<2 or#b>3 then return"ERR wrong number of arguments for 'EMQ.SRESET' command"end if not s[10](b[2],0,9007199254740991)then return"ERR EMQ.SRESET bad argument token"end local c=a[2]if not s[11](c)or a[1]~=c.."job:"..b[1]then return"ERR EMQ.SRESET keys do not match the wire-4 layout"end return""end,
function(a)local b=s.call("HMGET",a,"attempts","state","owner","group","priority","stalled","deferred","cancel","dedup","wait","parent","reserved","started_at")local c=b[0+1]if b[2+1]==""and c~=false and b[11+1]=="-"..c then b[5+1]=s[12](s[13](b[5+1])+1)b[6+1]=s[12](s[13](b[6+1])-1)b[11+1]=c end return b end,
function(a,b,c,d)local e=a[0+1]if e==false then return c end if b=="0"or e~=b then return d end local f=a[1+1]if f=="active"or f=="pending"and a[2+1]~=false then return""end return"EMQSTATE job is not active"end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a)local b={"epoch",s[12](s[14](s.call("HGET",a,"epoch"))+1)}for c,d in ipairs(s.call("HKEYS",a))do local e=d=="sent"or d=="buffered"or d=="buffered_bytes"or d=="version"local f if e or string.sub(d,1,2)=="m:"then f=s.call("HGET",a,d)else f=false end local g=f if g~=false then b[#b+1]=d b[#b+1]=g end end return b end,
function(a,b,c,d,e)local f=s.call local g=a.."job:"..b if e>0 then s[15](a,b,c,d)end s[16](a,b,c)f("HSET",g,"state","scheduled","deferred",s[13](c[6+1])+1)f("ZADD",a.."schedule",d,b)end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a,b)local c=#b if c>0 and c<=400 then s.call("HSET",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("HSET",a,unpack(d))d={nil,nil,nil,nil}end end end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a)return string.format("%.0f",a)end,
function(a)return a==false and 0 or tonumber(a)end,
function(a)return a~=false and s[10](a,0,9007199254740991)and tonumber(a)or 0 end,
function(a,b,c,d)s[33](a,"scheduled",b,c[8+1],{"dueAt",s[12](d)})end,
function(a,b,c)local d=c[3+1]s.call("ZCARD",a.."schedule")if d~=false then s[17](a,{d},1)end if d~=false and s[18](a,d)then s[19](a,b,c,d)else s[20](a,b,c)end end,
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[21](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end,
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end,
function(a,b,c,d)if c[1+1]=="active"then s.call("ZREM",a.."active",b)else s[22](a,b,c)s[23](a,d)end s.call("HDEL",a.."job:"..b,"owner")s.call("HSET",a.."job:"..b,"held","1")end,
function(a,b,c)local d=c[3+1]local e=a.."job:"..b s[24](a,b,c)if d==false then s.call("HDEL",e,"owner")else s.call("HDEL",e,"owner","held")end if c[11+1]~=false then s.call("HDEL",e,"reserved","drained")end end,
function(a,b)return a.."g:"..b..":pending"end,
function(a,b,c)s[25](a,b,c[3+1])s[26](a.."job:"..b,"stalled",s[13](c[5+1])-1)if c[11+1]~=false then s[26](a.."job:"..b,"deferred",s[13](c[6+1]))end end,
function(a,b)local c=s.call local d=c("HINCRBY",a.."gactive",b,1)local e=c("HGET",a.."glimit",b)if e==false or d~=tonumber(e)then return end if c("ZCARD",s[21](a,b))>0 then c("LREM",a.."ring",1,b)end end,
function(a,b,c)local d=c[3+1]if c[1+1]=="active"then s.call("ZREM",a.."active",b)if d~=false then s[27](a,d)end else s[22](a,b,c)end end,
function(a,b,c)if c==false then return s.call("ZREM",a.."pending",b)end return s[28](a,c,b)end,
function(a,b,c)if c>0 then s.call("HSET",a,b,c)else s.call("HDEL",a,b)end end,
function(a,b)local c=s.call local d=c("HINCRBY",a.."gactive",b,-1)if d<=0 then c("HDEL",a.."gactive",b)end local e=c("HGET",a.."glimit",b)if e==false then return end local f=tonumber(e)if d>=f or d+1<f then return end if c("ZCARD",s[21](a,b))==0 then return end if c("SISMEMBER",a.."paused",b)==1 or s[29](a,b)then return end c("RPUSH",a.."ring",b)end,
function(a,b,c)local d=s.call local e=s[21](a,b)local f=d("ZREM",e,c)if f==1 then s[34](a,b)end if f==1 and d("ZCARD",e)==0 and s[30](a,b)then d("LREM",a.."ring",1,b)end return f end,
function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end,
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end}
setmetatable(s,{__index=function(_,k)local f if k<=60 then if k<=45 then if k<=37 then if k<=33 then if k<=31 then
f=function(a)s[35](a)if s.call("EXISTS",a..":dependencies")==0 then s.call("SET",a..":dependencies",0)end end else if k<=32 then
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","attempts","steps")if d[0+1]=="scheduled"and s[36](d[2+1],d[1+1])then s[37](a,b,c)end end else
f=function(a,b,c,d,e)e[#e+1]="alias"e[#e+1]=s[38](a,c,d)s[39](a,b,c,e)end end end else if k<=35 then if k<=34 then
f=function(a,b)if s[40](a)then s[41](a,b)end end else
f=function(a)s.call("DEL",a..":steps",a..":sent")end end else if k<=36 then
f=function(a,b)return a~=false and a==b end else
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","group","priority","owner")s[42](a,d[1+1])s.call("ZREM",a.."schedule",b)if d[0+1]=="awaiting_children"then s.call("ZREM",a.."awaiting",b)end s[43](a,b,d)s[44](a,c)end end end end else if k<=41 then if k<=39 then if k<=38 then
f=function(a,b,c)if c==false then return""end local d=s.call("HGET",a.."job:"..b,"alias")return d==false and""or d end else
f=function(a,b,c,d)local e="{\"event\":\""..b.."\",\"job\":"..s[45](c)local f=#d for g=0,f-1,2 do e=e..s[46](d[g+1],d[g+2])end s[47](a,b,c,d,#e)s.call("PUBLISH",a.."events",e.."}")end end else if k<=40 then
f=function(a)return s[48](a.."gindex:depths")=="zset"and s[48](a.."gindex:names")=="zset"end else
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[49](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[49](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end end end else if k<=43 then if k<=42 then
f=function(a,b)if b==false then s.call("ZCARD",a.."pending")else s[17](a,{b},1)end end else
f=function(a,b,c)local d=a.."job:"..b s.call("HSET",d,"state","pending")if c[4]~=false then s.call("HDEL",d,"owner")end local e=c[2]if e==false then s[50](a,b,e,c[3])elseif c[1]~="awaiting_children"or not s[51](a,b,e)then s[52](a,b,e,c[3])end end end else if k<=44 then
f=function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[53](a)then return end s[54](d)end else
f=function(a)local b,c=string.find(a,"^[a-~#-[ !_]*")if c==#a then return'"'..a..'"'end b,c=string.find(a,"^[ -~]*")if c==#a then return'"'..string.gsub(a,'["\\]',"\\%0")..'"'end return'"'..s[55](string.find(a,"[\128-\255]")and s[56](a)or a)..'"'end end end end end else if k<=52 then if k<=48 then if k<=46 then
f=function(a,b)if b==""then return""end local c=#b>1024 and a~="result"return",\""..a.."\":"..s[45](c and string.sub(b,1,1024)or b)end else if k<=47 then
f=function(a,b,c,d,e)local f=s.call("HMGET",a.."meta","events_bytes","events_ms")local g=f[1]if g==false or not s[10](g,65536,9007199254740991)then return end local h=a.."stream:events"local i=f[2]local j=s[8]()local k=i~=false and s[10](i,1,j)and j-tonumber(i)or 0 local l=s[12](k).."-0"local m=b=="added"or b=="deduplicated"if not m then s.call("XTRIM",h,"MINID","=",l)end local n=s.call("XREVRANGE",h,"+","-","COUNT",1)local o=#n==0 and 0 or s[57](n[1][2])local p=o+e+64 local q={"sum",s[12](p),"event",b}if c~=""then q[5]="job"q[6]=c end local r=#d for t=0,r-1,2 do local u=d[t+2]if u~=""then q[#q+1]=d[t+1]q[#q+1]=#u>1024 and d[t+1]~="result"and string.sub(u,1,1024)or u end end s.call("XADD",h,"*",unpack(q))if m then s.call("XTRIM",h,"MINID","=",l)end if math.floor(o/8192)~=math.floor(p/8192)then s[58](h,p,tonumber(g)-32768)end end else
f=function(a)return redis.call("TYPE",a).ok end end end else if k<=50 then if k<=49 then
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[10](c,0,9007199254740991)and tonumber(c)or 0 end else
f=function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","deferred","awaited_by")local f=s[59](s[60](a,c),e[1]=="0",e[2]~=false)local g=e[3]~=false and e[3]~="1"s[61](a,b,c,s[62](d),f==0 and g and 3 or f)local h=e[4]if c~=false and h~=false then s[63](a,b,c,h)end end end else if k<=51 then
f=function(a,b,c)if not s[64](a,b,c)then return false end s[65](a,b,c)return true end else
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=e("HMGET",f,"held","due","steps")if g[1+1]~=false then e("HDEL",f,"due")end if g[0+1]==false then if g[2+1]==false or not s[51](a,b,c)then s[50](a,b,c,d)end return end s[66](a,b,c)s[27](a,c)end end end end else if k<=56 then if k<=54 then if k<=53 then
f=function(a)return s[67](a)end else
f=function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end end else if k<=55 then
f=function(a)local b={["\8"]="\\b",["\9"]="\\t",["\10"]="\\n",["\12"]="\\f",["\13"]="\\r",['"']='\\"',["\\"]="\\\\"}local c=string.gsub(a,'[%z\1-\31"\\]',function(d)return b[d]or string.format("\\u%04x",string.byte(d))end)return c end else
f=function(a)local b,c,d={},1,#a while c<=d do local e=string.byte(a,c)local f,g,h=s[68](e)local i=c local j=e<128 if f then while i-c<f do local k=string.byte(a,i+1)if not k or k<g or k>h then break end g,h=128,191 i=i+1 end j=i-c==f end b[#b+1]=j and string.sub(a,c,i)or"\239\191\189"c=i+1 end return table.concat(b)end end end else if k<=58 then if k<=57 then
f=function(a)return a[1]=="sum"and s[10](a[2],0,9007199254740991)and tonumber(a[2])or 0 end else
f=function(a,b,c)local d=s.call("XRANGE",a,"-","+","COUNT",200)local e=#d local f=""for g=0,e-1 do local h=d[g+1]f=h[1]if b-s[57](h[2])<=c then break end end if f~=""then s.call("XTRIM",a,"MINID","=",f)end end end else if k<=59 then
f=function(a,b,c)if b and(c or a=="lifo")then return 1 end return a==""and 0 or 2 end else
f=function(a,b)if b~=false and s[48](a.."gordered")=="set"and s[18](a,b)then return"fifo"end local c if s[48](a.."meta")=="hash"then c=s.call("HGET",a.."meta","order")else c=false end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end end end end end end else if k<=75 then if k<=67 then if k<=63 then if k<=61 then
f=function(a,b,c,d,e)if e~=0 then s[69](a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[70](a,c,b,d)end end else if k<=62 then
f=function(a)return a==false and 0 or tonumber(a)end else
f=function(a,b,c,d)local e=s.call local f=s[71](a,c)if e("ZCARD",f)==0 then return end if#d==14 and not s[72](a,d)then return end local g=1+s[62](e("HGET",a.."job:"..b,"priority"))if e("ZADD",f,g,b)==1 then s[73](a,c)end end end end else if k<=65 then if k<=64 then
f=function(a,b,c)local d=s[71](a,c)if s.call("ZSCORE",d,b)~="0"then return false end s.call("ZREM",d,b)if#s[74](d)==0 then s[75](a,c)end s[73](a,c)return true end else
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[70](a,c,b,(-1))end end else if k<=66 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[70](a,c,b,(-1))end else
f=function(a)local b=s.call if s[48](a.."rest")=="zset"and s[76](a,"")>s[8]()then return true end local c=s[77](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[48](a.."active")=="zset"and b("ZCARD",a.."active")>=c end end end end else if k<=71 then if k<=69 then if k<=68 then
f=function(a)if a>=194 and a<=223 then return 1,128,191 end if a==224 then return 2,160,191 end if a==237 then return 2,128,159 end if a>=225 and a<=239 then return 2,128,191 end if a==240 then return 3,144,191 end if a>=241 and a<=243 then return 3,128,191 end if a==244 then return 3,128,143 end return nil end else
f=function(a,b,c,d,e)local f=s[78](s[79](a,c),d)local g=c~=false and s.call("ZCARD",f.key)==0 if e==1 then s[80](f,b)elseif e==2 then s[81](f,b)else for h,i in ipairs(b)do s[82](f,i)end end if c~=false then s[34](a,c)end if c~=false and g and s[83](a,c)then s.call("RPUSH",a.."ring",c)end end end else if k<=70 then
f=function(a,b,c,d)local e=s.call local f=s[21](a,b)local g=e("ZADD",f,d,c)s[34](a,b)if g==1 and e("ZCARD",f)==1 and s[83](a,b)then e("RPUSH",a.."ring",b)end end else
f=function(a,b)return a.."g:"..b..":hold"end end end else if k<=73 then if k<=72 then
f=function(a,b)local c=a.."job:"..b local d=s.call("HGET",c,"state")return d=="awaiting_children"or d=="scheduled"and s[84](c,s.call("HGET",c,"attempts"))end else
f=function(a,b)if s.call("ZCARD",s[21](a,b))==0 or not s[83](a,b)then return end s.call("LREM",a.."ring",0,b)s.call("RPUSH",a.."ring",b)end end else if k<=74 then
f=function(a)return s.call("ZRANGEBYSCORE",a,0,0,"LIMIT",0,1)end else
f=function(a,b)local c=s[71](a,b)s.call("ZREM",a.."gheld",b)s[85](c,s.call("ZRANGE",c,0,-1))end end end end end else if k<=83 then if k<=79 then if k<=77 then if k<=76 then
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end else
f=function(a,b,c)return a~=false and s[10](a,0,b)and tonumber(a)or c end end else if k<=78 then
f=function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{key=a,priority=b,steps=c,exponent=d,edge=c/2-1}end else
f=function(a,b)return b==false and a.."pending"or s[21](a,b)end end end else if k<=81 then if k<=80 then
f=function(a,b)s[86](a,b,s[87](a,-a.edge,-1,-(a.steps/4))-1,-1)end else
f=function(a,b)s[86](a,b,0,0)if s[88](a,b)then return end local c=s[87](a,a.edge,0,0)if c>0 or not s[89](a,b)then s[86](a,b,c+1,1)end end end else if k<=82 then
f=function(a,b)s[86](a,{b},s[87](a,a.edge,0,-1)+1,0)end else
f=function(a,b)return s[30](a,b)and not s[29](a,b)end end end end else if k<=87 then if k<=85 then if k<=84 then
f=function(a,b)return s[36](s.call("HGET",a,"steps"),b)end else
f=function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end end else if k<=86 then
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[90](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[90](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a.key,unpack(e))e={nil,nil,nil,nil}end end end else
f=function(a,b,c,d)local e=s[90](a,b)local f=s[90](a,c)local g=b<c and s.call("ZRANGE",a.key,e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a.key,e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")return#g==0 and d or s[91](g[2],a.steps)-a.priority*a.steps end end end else if k<=89 then if k<=88 then
f=function(a,b)local c=#b local d=s[90](a,a.edge)local e=s.call("ZRANGE",a.key,d,a.priority,"BYSCORE","REV","LIMIT",0,c)for f=0,c-1 do if e[f+1]~=b[c-1-f+1]then return false end end return true end else
f=function(a,b)local c=128+#b local d=s.call("ZRANGE",a.key,a.priority,a.priority,"BYSCORE","LIMIT",0,c+1)local e=s[87](a,-1,-a.edge,-(a.steps/4))if#d>c or e+#d>=0 then return false end local f={nil,nil,nil,nil}for g,h in ipairs(b)do f["#"..h]=true end local i={nil,nil,nil,nil}for g,h in ipairs(d)do if f["#"..h]~=true then i[#i+1]=h end end for g,h in ipairs(b)do i[#i+1]=h end s[86](a,i,e+1,1)return true end end else if k<=90 then
f=function(a,b)if b==0 then return s[12](a.priority)end local c=a.priority*a.steps+math.max(-a.edge,math.min(a.edge,b))return c<0 and"-"..s[12](-c)..a.exponent or s[12](c)..a.exponent end else
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
