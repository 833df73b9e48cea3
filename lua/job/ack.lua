--!df flags=allow-undeclared-keys
-- EMQ.ACK. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=a[1]local e=d.."job:"..b[1]local f={d.."active",e,d}return s[3](f,b,s[4](s[5](e)))end,
function(a,b)if#a~=2 then return"ERR EMQ.ACK takes 2 keys"end if#b<2 or#b>3 then return"ERR wrong number of arguments for 'EMQ.ACK' command"end if not s[6](b[2],0,9007199254740991)then return"ERR EMQ.ACK bad argument token"end local c=a[1]if not s[7](c)or a[2]~=c.."pending"then return"ERR EMQ.ACK keys do not match the wire-4 layout"end return""end,
function(a,b,c)local d=b[1]local e=a[3]local f=s[8](a[2])local g=s.call("EXISTS",e.."meta",e.."listeners")>0 local h=g and s[32](e,c)local i=h or f[3+1]~=false local j=not g or not i or s[9](e)local k=c.doneCount>0 and s[10](e,"completed",c.doneCount,1,0)or false local l=s[33](e,d,b[2],f,#b>2 and b[3]or false,c)if l=="0"then if s.call("ZREM",a[1],d)==1 and i then s[11](e,j)end return 0 end if l~=""then return redis.error_reply(l)end if k~=false then s[12](e,"completed",k)end if i then s[11](e,j)end return 1 end,
function(a)local b=s[13]()local c=s[14](a,"removeOnComplete")local d=s[14](a,"removeOnFail")b.doneCount=s[15](c)if b.doneCount>=0 then b.doneMs=s[16](c,"age",9007199254740991,0)end b.deadCount=s[15](d)if b.deadCount>=0 then b.deadMs=s[16](d,"age",9007199254740991,0)else b.deadCount=10000 end b.resultMs=s[17](a)return b end,
function(a)local b=s.call("HGET",a,"opts")return b==false and""or b end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a)local b=s.call("HMGET",a,"attempts","state","owner","group","priority","stalled","deferred","cancel","dedup","wait","parent","reserved","started_at")local c=b[0+1]if b[2+1]==""and c~=false and b[11+1]=="-"..c then b[5+1]=s[18](s[19](b[5+1])+1)b[6+1]=s[18](s[19](b[6+1])-1)b[11+1]=c end return b end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a,b,c,d,e)local f=s.call local g=a..b local h=f("ZCARD",g)f("ZCARD",a.."expiry")local i=c>=9007199254740991 and 0 or math.min(h+d-c,d+e+10-1,h)if i<=0 then return{ids={nil,nil,nil,nil},aliases={nil,nil,nil,nil}}end local j=f("ZRANGE",g,0,i-1)return{ids=j,aliases=s[20](a,j)}end,
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[34](a)then return end s[21](d)end,
function(a,b,c)if#c.ids==0 then return end s[22](a..b,c.ids)s[22](a.."expiry",c.ids)local d={nil,nil,nil,nil}for e,f in ipairs(c.ids)do local g=a.."job:"..f d[#d+1]=b=="dead"and s[23](a,s.call("HGET",g,"attempts"))or 0 s[24](g)end s[25](a,c.ids,d)s[26]("DEL",c.aliases)end,
function()return{doneCount=-1,doneMs=0,deadCount=9007199254740991,deadMs=0,resultMs=0,audience=0,wakes=true}end,
function(a,b)local c="\""..b.."\""if(string.find(a,c,nil,true)or 0)-1<0 then return""end local d=math.min(#a,65536)local e=0 local f=false local g=false local h=false local i=""for j=0,d-1 do local k=s[27](a,j)if not f and e==1 and(k==":"or k==","or k=="}")then if h then return i end h=k==":"and i==c i=""elseif e>0 and#i<256 and(f or not s[28](k))then i=i..k end if g then g=false elseif k=="\""then f=not f elseif f then g=k=="\\"else e=e+s[29](k)end end return""end,
function(a)if a=="true"then return 0 end if a=="false"then return 9007199254740991 end if s[6](a,0,9007199254740991)then return tonumber(a)end if s[14](a,"age")==""then return s[16](a,"count",9007199254740991,-1)end if s[16](a,"age",9007199254740991,0)<1 then return-1 end return s[16](a,"count",9007199254740991,9007199254740991)end,
function(a,b,c,d)local e=s[14](a,b)if e==""then return d end return s[6](e,0,c)and tonumber(e)or-1 end,
function(a)return math.max(0,s[16](a,"keepResult",86400000,0))end,
function(a)return string.format("%.0f",a)end,
function(a)return a==false and 0 or tonumber(a)end,
function(a,b)local c=s.call local d={nil,nil,nil,nil}for e,f in ipairs(b)do local g=c("HMGET",a.."job:"..f,"dedup","alias")if g[1]~=false and g[2]~=false then local h=a.."de:"..g[2]if c("GET",h)==f then d[#d+1]=h end end end return d end,
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end,
function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end,
function(a,b)if b==false or not s[6](b,1,9007199254740991)then return 0 end s.call("ZCARD",a.."tokens")return math.min(tonumber(b),134217728-1)end,
function(a)local b=s.call("DEL",a,a..":logs",a..":lock",a..":dependencies",a..":processed",a..":failed",a..":unsuccessful",a..":children",a..":parents")if b>1 then s[30](a)end end,
function(a,b,c)local d=s.call local e=a.."tokens"local f=#b local g=0 for h=0,f-1 do if c[h+1]>0 then d("ZADD",e,math.floor(s[31]()/60000)*134217728+c[h+1],b[h+1])g=g+1 end end if g==0 then return end local i=d("ZCARD",e)-10000 if i>0 then d("ZREMRANGEBYRANK",e,0,i-1)end d("PEXPIRE",e,86400000)end,
function(a,b)local c=#b if c>0 and c<=400 then return s.call(a,unpack(b))end local d={nil,nil,nil,nil}local e=0 for f=0,c-1 do d[#d+1]=b[f+1]if#d>=400 or f==c-1 then e=e+s.call(a,unpack(d))d={nil,nil,nil,nil}end end return e end,
function(a,b)return string.sub(a,b+1,b+1)end,
function(a)return a==" "or a=="\n"or a=="\r"or a=="\t"end,
function(a)if a=="{"or a=="["then return 1 end return(a=="}"or a=="]")and-1 or 0 end,
function(a)s.call("DEL",a..":steps",a..":sent")end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end}
setmetatable(s,{__index=function(_,k)local f if k<=91 then if k<=61 then if k<=46 then if k<=38 then if k<=34 then if k<=32 then
f=function(a,b)b.audience=s[35](a)s[36](a,b)return s[37](a)end else if k<=33 then
f=function(a,b,c,d,e,f)local g=s.call local h=a.."job:"..b local i=s[38](d,c,"0","EMQSTALE complete token mismatch")if i~=""then return i end local j=f.doneCount>0 local k=s[39](a,b,d[8+1],not j)s[40](a,d[3+1])s[41](a,"completed")if j then g("ZCARD",a.."completed")g("ZCARD",a.."expiry")end local l=s[42](d[9+1],f.resultMs)if l>0 then s[43](a,b,e,f.resultMs)end local m=s[44](a,b,d[10+1],"done","",f.wakes,false)if f.audience>0 then s[45](a,f.audience,b,c,s[46](a,b,d[8+1]),e)end if j then s[47](a,b,d)local n=d[2+1]if n==false or n==""or d[12+1]==false then g("HSET",h,"state","completed","finished_at",s[31]())else g("HSET",h,"state","completed","finished_at",s[31](),"worker",n)end if e~=false then g("HSET",h,"result",e)end s[48](a,"completed",b,f.doneMs)else s[49](a,b,d)s[50](h)end s[51](a,"completed",1)s[52](a,m,e)s[53](a,k)if l>0 then s[54](a,b,s[55](e),l)end return""end else
f=function(a)return s[56](a)end end end else if k<=36 then if k<=35 then
f=function(a)return s.call("EXISTS",a.."listeners")==0 and 0 or s[57](a)end else
f=function(a,b)if b.doneCount>=0 then return end local c=s.call("HMGET",a.."meta","keep_n","keep_ms")s[58](b,c[1],c[2])end end else if k<=37 then
f=function(a)return s.call("HEXISTS",a.."meta","concurrency")==1 end else
f=function(a,b,c,d)local e=a[0+1]if e==false then return c end if b=="0"or e~=b then return d end local f=a[1+1]if f=="active"or f=="pending"and a[2+1]~=false then return""end return"EMQSTATE job is not active"end end end end else if k<=42 then if k<=40 then if k<=39 then
f=function(a,b,c,d)local e if c==false then e=false else e=s[59](a,b,c,d)end return e end else
f=function(a,b)if b==false then s.call("ZCARD",a.."pending")else s[60](a,{b},1)end end end else if k<=41 then
f=function(a,b)s.call("HGET",a.."metrics:"..b,"count")s.call("HLEN",a.."metrics:"..b..":minutes")end else
f=function(a,b)local c=s[31]()local d=b>0 and math.min(c+b,9007199254740991)or 0 if a==false or not s[6](a,0,9007199254740991)then return d end local e=tonumber(a)return e>c and math.max(e,d)or d end end end else if k<=44 then if k<=43 then
f=function(a,b,c,d)local e=s.call("HGET",a.."job:"..b,"waiters")if e~=false then local f=c~=false and#c>4096 and""or s[55](c)s.call("PUBLISH",a.."results",b.." "..e.." "..s[18](d).." "..f)end s[61](a,b)end else
f=function(a,b,c,d,e,f,g)local h if c==false then h=false else h=s[62](a,b,c,d,e,f,g)end return h end end else if k<=45 then
f=function(a,b,c,d,e,f)local g=f~=false and(b==2 or b==2+2)and f or""local h=#g>16384 local i=h and"resultBytes"or"result"local j=h and s[18](#g)or g if b>2 then local k=e==""and""or s[63]("alias",e)s[64](a,"completed",c,",\"attempts\":\""..d.."\""..s[63](i,j)..k)else s[65](a,"completed",c,{"attempts",d,i,j,"alias",e})end end else
f=function(a,b,c)if c==false then return""end local d=s.call("HGET",a.."job:"..b,"alias")return d==false and""or d end end end end end else if k<=53 then if k<=49 then if k<=47 then
f=function(a,b,c)local d=c[3+1]local e=a.."job:"..b s[49](a,b,c)if d==false then s.call("HDEL",e,"owner")else s.call("HDEL",e,"owner","held")end if c[11+1]~=false then s.call("HDEL",e,"reserved","drained")end end else if k<=48 then
f=function(a,b,c,d)local e=s[31]()s.call("ZADD",a..b,e,c)if d>0 then s.call("ZADD",a.."expiry",math.min(e+d,9007199254740991),c)end end else
f=function(a,b,c)local d=c[3+1]if c[1+1]=="active"then s.call("ZREM",a.."active",b)if d~=false then s[66](a,d)end else s[67](a,b,c)end end end end else if k<=51 then if k<=50 then
f=function(a)local b=s.call("DEL",a,a..":logs",a..":lock",a..":result",a..":dependencies",a..":processed",a..":failed",a..":unsuccessful",a..":children",a..":parents")if b>1 then s[30](a)end end else
f=function(a,b,c)local d=s.call local e=a.."metrics:"..b..":minutes"local f=math.floor(s[31]()/60000)d("HINCRBY",a.."metrics:"..b,"count",c)if d("HINCRBY",e,f,c)==c then s[68](e,f)end end end else if k<=52 then
f=function(a,b,c)if b==false then return end local d=b.links if d.parent~=""then s[69](a,d.parent,d.child,c==false and d.child or c,b.open)end s[70](a,d,c)end else
f=function(a,b)if b==false then return end if#b.keys>0 then s.call("DEL",unpack(b.keys))end if b.next~=""then s[71](a,b)end end end end end else if k<=57 then if k<=55 then if k<=54 then
f=function(a,b,c,d)s.call("SET",a.."job:"..b..":result",c,"PXAT",d)end else
f=function(a)if a==false then return"c"end return#a>1048576 and"l"or"r"..a end end else if k<=56 then
f=function(a)local b=s.call if s[72](a.."rest")=="zset"and s[73](a,"")>s[31]()then return true end local c=s[74](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[72](a.."active")=="zset"and b("ZCARD",a.."active")>=c end else
f=function(a)local b=s.call("GET",a.."listeners")if b==false then return 0 end return s[6](b,1,9007199254740991)and tonumber(b)>s[31]()and 2 or 1 end end end else if k<=59 then if k<=58 then
f=function(a,b,c)if c~=false and s[6](c,0,9007199254740991)then a.doneMs=tonumber(c)if a.doneMs>0 then a.doneCount=9007199254740991 end end if b~=false and s[6](b,0,9007199254740991)then a.doneCount=tonumber(b)end end else
f=function(a,b,c,d)local e=s.call local f=e("HMGET",a.."job:"..b,"alias","next")local g={nil,nil,nil,nil}local h=c==""and""or a.."de:"..c local i if h==""then i=false else i=e("GET",h)end local j=i if j==b then g[1]=h end if not s[75](j,b)then h=""end if d and f[1]~=false and f[1]~=""then local k=a.."de:"..f[1]if e("GET",k)==b then g[#g+1]=k end end local l=f[2]if l==false then return{keys=g,key=h,next="",at=false,alias=""}end local m=e("HMGET",a.."job:"..l,"state","alias","follow_at","dedup")if m[4]~=c then h=""end local n=e("ZSCORE",a.."schedule",l)if m[1]~="scheduled"or n==false or tonumber(n)~=9007199254740991 then return{keys=g,key=h,next="",at=false,alias=""}end local k=""if m[2]~=false and m[2]~=""then k=a.."de:"..m[2]if not s[75](e("GET",k),b)then k=""end end return{keys=g,key=h,next=l,at=m[3],alias=k}end end else if k<=60 then
f=function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[76](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end else
f=function(a,b)s.call("PUBLISH",a.."results",b)end end end end end end else if k<=76 then if k<=68 then if k<=64 then if k<=62 then
f=function(a,b,c,d,e,f,g)local h=g==false and s[77]()or g local i=s[78](a,b,c,true)local j=false if i.parent~=""then j=f and s[9](a)local k=d~="discarded"and d or(i.policy=="fp"and"failed"or"removed")s[79](a,i.parent,i.child,k,i.policy,e,h)end if#i.far>0 then s[80](a,h)end return{links=i,open=j,failure=d=="discarded"and e or""}end else if k<=63 then
f=function(a,b)if b==""then return""end local c=#b>1024 and a~="result"return",\""..a.."\":"..s[81](c and string.sub(b,1,1024)or b)end else
f=function(a,b,c,d)s.call("PUBLISH",a.."events","{\"event\":\""..b.."\",\"job\":"..s[81](c)..d.."}")end end end else if k<=66 then if k<=65 then
f=function(a,b,c,d)local e="{\"event\":\""..b.."\",\"job\":"..s[81](c)local f=#d for g=0,f-1,2 do e=e..s[63](d[g+1],d[g+2])end s[82](a,b,c,d,#e)s.call("PUBLISH",a.."events",e.."}")end else
f=function(a,b)local c=s.call local d=c("HINCRBY",a.."gactive",b,-1)if d<=0 then c("HDEL",a.."gactive",b)end local e=c("HGET",a.."glimit",b)if e==false then return end local f=tonumber(e)if d>=f or d+1<f then return end if c("ZCARD",s[76](a,b))==0 then return end if c("SISMEMBER",a.."paused",b)==1 or s[83](a,b)then return end c("RPUSH",a.."ring",b)end end else if k<=67 then
f=function(a,b,c)s[84](a,b,c[3+1])s[85](a.."job:"..b,"stalled",s[19](c[5+1])-1)if c[11+1]~=false then s[85](a.."job:"..b,"deferred",s[19](c[6+1]))end end else
f=function(a,b)local c=s.call if c("HLEN",a)<=240 then return end for d,e in ipairs(c("HKEYS",a))do if not s[6](e,0,9007199254740991)or tonumber(e)<=b-240 then c("HDEL",a,e)end end end end end end else if k<=72 then if k<=70 then if k<=69 then
f=function(a,b,c,d,e)return s[86](a,b,{c},{d},e)end else
f=function(a,b,c)local d=b.far local e=#d for f=0,e-1,4 do local g=c==false and d[f+3]or c s.call("RPUSH",a.."flow:outbox",d[f+1].."\0"..d[f+2].."\0"..d[f+3].."\0"..g)end end end else if k<=71 then
f=function(a,b)local c=s.call local d=b.next local e=s[31]()c("HDEL",a.."job:"..d,"follows","follow_at")if b.key~=""then c("SET",b.key,d)end if b.alias~=""then c("SET",b.alias,d)end c("ZADD",a.."schedule",b.at==false and e or math.max(e,tonumber(b.at)),d)s[87](a,d)end else
f=function(a)return redis.call("TYPE",a).ok end end end else if k<=74 then if k<=73 then
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end else
f=function(a,b,c)return a~=false and s[6](a,0,b)and tonumber(a)or c end end else if k<=75 then
f=function(a,b)return a==false or a==b end else
f=function(a,b)return a.."g:"..b..":pending"end end end end end else if k<=83 then if k<=79 then if k<=77 then
f=function()return{outbox=false,decided={nil,nil,nil,nil},read={nil,nil,nil,nil}}end else if k<=78 then
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=s[88](a)local h=e("HMGET",f,"parent_queue","parent_policy","parent_as")local i=e("HGETALL",f..":parents")local j={nil,nil,nil,nil}local k=h[3]==false and b or h[3]local l=s[89](h[2])local m=(h[1]==false or h[1]=="")and g or h[1]local n=d and m==g if s[90](c)and c~=b and not n then j[1]=m j[2]=c j[3]=k j[4]=l end local o=#i for p=0,o-1,2 do local q=i[p+1]local r=i[p+2]local t=#j j[t+1]=#r>3 and string.sub(r,4)or g j[t+2]=string.sub(q,1,14)j[t+3]=#q>14 and string.sub(q,16)or b j[t+4]=s[89](string.sub(r,1,2))end return{parent=n and s[90](c)and c~=b and c or"",child=k,policy=l,far=j}end else
f=function(a,b,c,d,e,f,g)local h=s.call local i=a.."job:"..b if d~="failed"and g.read["p:"..b]==true then return end g.read["p:"..b]=true local j=h("HMGET",i,"state","group","dedup","wait","parent")if j[0+1]==false then return end local k=h("HGET",i..":children",c)local l=h("HEXISTS",i..":processed",c)==1 local m=h("HEXISTS",i..":unsuccessful",c)==1 local n=h("HEXISTS",i..":failed",c)==1 h("GET",i..":dependencies")if j[0+1]~="awaiting_children"then return end h("ZCARD",a.."awaiting")h("ZCARD",a.."schedule")s[40](a,j[1+1])if d=="done"or l or m or s[91](k)then return end local o=s[92](k,e,d=="removed",f)if o~="fp"and o~="co"then return end if o=="fp"and not n and g.decided["p:"..b]~=true then s[93](a,b,j,f,g)end g.decided["p:"..b]=true end end end else if k<=81 then if k<=80 then
f=function(a,b)if b.outbox then return end b.outbox=true if s.call("LLEN",a.."flow:outbox")==0 then s.call("PUBLISH",a.."control","f")end end else
f=function(a)local b,c=string.find(a,"^[a-~#-[ !_]*")if c==#a then return'"'..a..'"'end b,c=string.find(a,"^[ -~]*")if c==#a then return'"'..string.gsub(a,'["\\]',"\\%0")..'"'end return'"'..s[94](string.find(a,"[\128-\255]")and s[95](a)or a)..'"'end end else if k<=82 then
f=function(a,b,c,d,e)local f=s.call("HMGET",a.."meta","events_bytes","events_ms")local g=f[1]if g==false or not s[6](g,65536,9007199254740991)then return end local h=a.."stream:events"local i=f[2]local j=s[31]()local k=i~=false and s[6](i,1,j)and j-tonumber(i)or 0 local l=s[18](k).."-0"local m=b=="added"or b=="deduplicated"if not m then s.call("XTRIM",h,"MINID","=",l)end local n=s.call("XREVRANGE",h,"+","-","COUNT",1)local o=#n==0 and 0 or s[96](n[1][2])local p=o+e+64 local q={"sum",s[18](p),"event",b}if c~=""then q[5]="job"q[6]=c end local r=#d for t=0,r-1,2 do local u=d[t+2]if u~=""then q[#q+1]=d[t+1]q[#q+1]=#u>1024 and d[t+1]~="result"and string.sub(u,1,1024)or u end end s.call("XADD",h,"*",unpack(q))if m then s.call("XTRIM",h,"MINID","=",l)end if math.floor(o/8192)~=math.floor(p/8192)then s[97](h,p,tonumber(g)-32768)end end else
f=function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end end end end else if k<=87 then if k<=85 then if k<=84 then
f=function(a,b,c)if c==false then return s.call("ZREM",a.."pending",b)end return s[98](a,c,b)end else
f=function(a,b,c)if c>0 then s.call("HSET",a,b,c)else s.call("HDEL",a,b)end end end else if k<=86 then
f=function(a,b,c,d,e)local f=s.call local g=a.."job:"..b local h=f("HMGET",g,unpack(({"state","group","priority","wait_until","attempts","delay","steps"})))if h[0+1]==false then return 0 end local i=0 local j=0 local k={nil,nil,nil,nil}local l={nil,nil,nil,nil}local m=#c for n=0,m-1 do k[#k+1]=c[n+1]l[#l+1]=d[n+1]if#k>=200 or n==m-1 then local o=s[99](g,k,l)if#o.pairs>0 then f("HDEL",g..":failed",unpack(k))f("HSET",g..":processed",unpack(o.pairs))if#o.healed>0 then f("HDEL",g..":unsuccessful",unpack(o.healed))end i=i+#o.pairs/2 j=j+o.counted end k={nil,nil,nil,nil}l={nil,nil,nil,nil}end end if i==0 then return 0 end local p=s[100](g,j)if p==0 and h[0+1]=="awaiting_children"then s[101](a,b,h,e)end if h[6+1]~=false then s[102](a,b,e)end return i end else
f=function(a,b)local c=s.call("ZRANGE",a.."schedule",0,0)if#c>0 and c[1]==b then s[21](a.."wake")end end end end else if k<=89 then if k<=88 then
f=function(a)return string.sub(a,6,-3)end else
f=function(a)return a=="id"and"id"or"fp"end end else if k<=90 then
f=function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end local b="AzL8n0Y58m7"for c=1,11 do local d,e=string.byte(a,c+3),string.byte(b,c)if d~=e then return d<e end end return true end else
f=function(a)return a~=false and s[27](a,0)=="-"end end end end end end end else if k<=121 then if k<=106 then if k<=98 then if k<=94 then if k<=92 then
f=function(a,b,c,d)local e=a==false and b or string.sub(a,1,2)if e=="wt"and(string.find(d,"a required child was ",nil,true)or 0)-1==0 then return"id"end return c and e~="rm"and"id"or e end else if k<=93 then
f=function(a,b,c,d,e)local f=s.call f("ZCARD",a.."dead")f("ZCARD",a.."ttl")s[41](a,"failed")s[39](a,b,c[2+1],false)if c[4+1]~=false then f("HLEN",a.."job:"..b..":parents")s[80](a,e)end if s[42](c[3+1],0)>0 then s[61](a,b)end if s[35](a)>0 then s[103](a,"dead",b,c[2+1],{"error",d})end end else
f=function(a)local b={["\8"]="\\b",["\9"]="\\t",["\10"]="\\n",["\12"]="\\f",["\13"]="\\r",['"']='\\"',["\\"]="\\\\"}local c=string.gsub(a,'[%z\1-\31"\\]',function(d)return b[d]or string.format("\\u%04x",string.byte(d))end)return c end end end else if k<=96 then if k<=95 then
f=function(a)local b,c,d={},1,#a while c<=d do local e=string.byte(a,c)local f,g,h=s[104](e)local i=c local j=e<128 if f then while i-c<f do local k=string.byte(a,i+1)if not k or k<g or k>h then break end g,h=128,191 i=i+1 end j=i-c==f end b[#b+1]=j and string.sub(a,c,i)or"\239\191\189"c=i+1 end return table.concat(b)end else
f=function(a)return a[1]=="sum"and s[6](a[2],0,9007199254740991)and tonumber(a[2])or 0 end end else if k<=97 then
f=function(a,b,c)local d=s.call("XRANGE",a,"-","+","COUNT",200)local e=#d local f=""for g=0,e-1 do local h=d[g+1]f=h[1]if b-s[96](h[2])<=c then break end end if f~=""then s.call("XTRIM",a,"MINID","=",f)end end else
f=function(a,b,c)local d=s.call local e=s[76](a,b)local f=d("ZREM",e,c)if f==1 then s[105](a,b)end if f==1 and d("ZCARD",e)==0 and s[106](a,b)then d("LREM",a.."ring",1,b)end return f end end end end else if k<=102 then if k<=100 then if k<=99 then
f=function(a,b,c)local d=s.call local e=d("HMGET",a..":children",unpack(b))local f=d("HMGET",a..":processed",unpack(b))local g=d("HMGET",a..":unsuccessful",unpack(b))local h={pairs={nil,nil,nil,nil},healed={nil,nil,nil,nil},counted=0}local i=#b local j=-1 for k=0,i-1 do if f[k+1]==false and not s[91](e[k+1])then h.pairs[#h.pairs+1]=b[k+1]h.pairs[#h.pairs+1]=c[k+1]if e[k+1]==false and j<0 then j=d("EXISTS",a..":children")end if g[k+1]~=false then h.healed[#h.healed+1]=b[k+1]elseif e[k+1]~=false or j==0 then h.counted=h.counted+1 end end end return h end else
f=function(a,b)local c=s[107](a)if c==false or b==0 then return-1 end local d=math.max(0,s[108](c)-b)s.call("SET",a..":dependencies",d)return d end end else if k<=101 then
f=function(a,b,c,d)s[109](a,b)local e=c[5+1]if e~=false and c[4+1]=="0"and s[6](e,1,9007199254740991)then s[110](a,b,e)return end if c[3+1]~=false then s.call("HDEL",a.."job:"..b,"wait_until")end s.call("HSET",a.."job:"..b,"state","pending")local f=c[1+1]if f==false or not s[111](a,b,f)then s[112](a,b,f,c[2+1])end if d then s[11](a,true)end end else
f=function(a,b,c)s.call("HINCRBY",a.."job:"..b..":steps","version",1)s[113](a,b,c)end end end else if k<=104 then if k<=103 then
f=function(a,b,c,d,e)e[#e+1]="alias"e[#e+1]=s[46](a,c,d)s[65](a,b,c,e)end else
f=function(a)if a>=194 and a<=223 then return 1,128,191 end if a==224 then return 2,160,191 end if a==237 then return 2,128,159 end if a>=225 and a<=239 then return 2,128,191 end if a==240 then return 3,144,191 end if a>=241 and a<=243 then return 3,128,191 end if a==244 then return 3,128,143 end return nil end end else if k<=105 then
f=function(a,b)if s[114](a)then s[115](a,b)end end else
f=function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end end end end end else if k<=113 then if k<=109 then if k<=107 then
f=function(a)local b=s.call("GET",a..":dependencies")if b==false then s.call("SET",a..":dependencies",0)end return b end else if k<=108 then
f=function(a)return a~=false and s[6](a,0,9007199254740991)and tonumber(a)or 0 end else
f=function(a,b)s.call("ZREM",a.."awaiting",b)s.call("ZREM",a.."schedule",b)end end end else if k<=111 then if k<=110 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"state","scheduled")s.call("ZADD",a.."schedule",s[116](tonumber(c)),b)s[87](a,b)end else
f=function(a,b,c)if not s[117](a,b,c)then return false end s[118](a,b,c)return true end end else if k<=112 then
f=function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","awaited_by")local f=s[119](s[120](a,c),e[1]=="0",e[2]~=false)local g=e[3]s[121](a,b,c,s[122](d),f)if c~=false and g~=false then s[123](a,b,c,g)end end else
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","attempts","steps")if d[0+1]=="scheduled"and s[124](d[2+1],d[1+1])then s[125](a,b,c)end end end end end else if k<=117 then if k<=115 then if k<=114 then
f=function(a)return s[72](a.."gindex:depths")=="zset"and s[72](a.."gindex:names")=="zset"end else
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[126](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[126](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end end else if k<=116 then
f=function(a)return math.min(s[31]()+a,9007199254740991)end else
f=function(a,b,c)local d=s[127](a,c)if s.call("ZSCORE",d,b)~="0"then return false end s.call("ZREM",d,b)if#s[128](d)==0 then s[129](a,c)end s[130](a,c)return true end end end else if k<=119 then if k<=118 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[131](a,c,b,(-1))end else
f=function(a,b,c)if b and(c or a=="lifo")then return 1 end return a==""and 0 or 2 end end else if k<=120 then
f=function(a,b)if b~=false and s[72](a.."gordered")=="set"and s[132](a,b)then return"fifo"end local c if s[72](a.."meta")=="hash"then c=s.call("HGET",a.."meta","order")else c=false end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end else
f=function(a,b,c,d,e)if e~=0 then s[133](a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[131](a,c,b,d)end end end end end end end else if k<=136 then if k<=128 then if k<=124 then if k<=122 then
f=function(a)return a==false and 0 or tonumber(a)end else if k<=123 then
f=function(a,b,c,d)local e=s.call local f=s[127](a,c)if e("ZCARD",f)==0 then return end if#d==14 and not s[134](a,d)then return end local g=1+s[122](e("HGET",a.."job:"..b,"priority"))if e("ZADD",f,g,b)==1 then s[130](a,c)end end else
f=function(a,b)return a~=false and a==b end end end else if k<=126 then if k<=125 then
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","group","priority","owner")s[40](a,d[1+1])s.call("ZREM",a.."schedule",b)if d[0+1]=="awaiting_children"then s.call("ZREM",a.."awaiting",b)end s[135](a,b,d)s[11](a,c)end else
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[6](c,0,9007199254740991)and tonumber(c)or 0 end end else if k<=127 then
f=function(a,b)return a.."g:"..b..":hold"end else
f=function(a)return s.call("ZRANGEBYSCORE",a,0,0,"LIMIT",0,1)end end end end else if k<=132 then if k<=130 then if k<=129 then
f=function(a,b)local c=s[127](a,b)s.call("ZREM",a.."gheld",b)s[22](c,s.call("ZRANGE",c,0,-1))end else
f=function(a,b)if s.call("ZCARD",s[76](a,b))==0 or not s[136](a,b)then return end s.call("LREM",a.."ring",0,b)s.call("RPUSH",a.."ring",b)end end else if k<=131 then
f=function(a,b,c,d)local e=s.call local f=s[76](a,b)local g=e("ZADD",f,d,c)s[105](a,b)if g==1 and e("ZCARD",f)==1 and s[136](a,b)then e("RPUSH",a.."ring",b)end end else
f=function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end end end else if k<=134 then if k<=133 then
f=function(a,b,c,d,e)local f=s[137](s[138](a,c),d)local g=c~=false and s.call("ZCARD",f.key)==0 if e==1 then s[139](f,b)elseif e==2 then s[140](f,b)else for h,i in ipairs(b)do s[141](f,i)end end if c~=false then s[105](a,c)end if c~=false and g and s[136](a,c)then s.call("RPUSH",a.."ring",c)end end else
f=function(a,b)local c=a.."job:"..b local d=s.call("HGET",c,"state")return d=="awaiting_children"or d=="scheduled"and s[142](c,s.call("HGET",c,"attempts"))end end else if k<=135 then
f=function(a,b,c)local d=a.."job:"..b s.call("HSET",d,"state","pending")if c[4]~=false then s.call("HDEL",d,"owner")end local e=c[2]if e==false then s[143](a,b,e,c[3])elseif c[1]~="awaiting_children"or not s[111](a,b,e)then s[144](a,b,e,c[3])end end else
f=function(a,b)return s[106](a,b)and not s[83](a,b)end end end end end else if k<=143 then if k<=139 then if k<=137 then
f=function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{key=a,priority=b,steps=c,exponent=d,edge=c/2-1}end else if k<=138 then
f=function(a,b)return b==false and a.."pending"or s[76](a,b)end else
f=function(a,b)s[145](a,b,s[146](a,-a.edge,-1,-(a.steps/4))-1,-1)end end end else if k<=141 then if k<=140 then
f=function(a,b)s[145](a,b,0,0)if s[147](a,b)then return end local c=s[146](a,a.edge,0,0)if c>0 or not s[148](a,b)then s[145](a,b,c+1,1)end end else
f=function(a,b)s[145](a,{b},s[146](a,a.edge,0,-1)+1,0)end end else if k<=142 then
f=function(a,b)return s[124](s.call("HGET",a,"steps"),b)end else
f=function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","deferred","awaited_by")local f=s[119](s[120](a,c),e[1]=="0",e[2]~=false)local g=e[3]~=false and e[3]~="1"s[121](a,b,c,s[122](d),f==0 and g and 3 or f)local h=e[4]if c~=false and h~=false then s[123](a,b,c,h)end end end end end else if k<=147 then if k<=145 then if k<=144 then
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=e("HMGET",f,"held","due","steps")if g[1+1]~=false then e("HDEL",f,"due")end if g[0+1]==false then if g[2+1]==false or not s[111](a,b,c)then s[143](a,b,c,d)end return end s[149](a,b,c)s[66](a,c)end else
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[150](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[150](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a.key,unpack(e))e={nil,nil,nil,nil}end end end end else if k<=146 then
f=function(a,b,c,d)local e=s[150](a,b)local f=s[150](a,c)local g=b<c and s.call("ZRANGE",a.key,e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a.key,e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")return#g==0 and d or s[151](g[2],a.steps)-a.priority*a.steps end else
f=function(a,b)local c=#b local d=s[150](a,a.edge)local e=s.call("ZRANGE",a.key,d,a.priority,"BYSCORE","REV","LIMIT",0,c)for f=0,c-1 do if e[f+1]~=b[c-1-f+1]then return false end end return true end end end else if k<=149 then if k<=148 then
f=function(a,b)local c=128+#b local d=s.call("ZRANGE",a.key,a.priority,a.priority,"BYSCORE","LIMIT",0,c+1)local e=s[146](a,-1,-a.edge,-(a.steps/4))if#d>c or e+#d>=0 then return false end local f={nil,nil,nil,nil}for g,h in ipairs(b)do f["#"..h]=true end local i={nil,nil,nil,nil}for g,h in ipairs(d)do if f["#"..h]~=true then i[#i+1]=h end end for g,h in ipairs(b)do i[#i+1]=h end s[145](a,i,e+1,1)return true end else
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[131](a,c,b,(-1))end end else if k<=150 then
f=function(a,b)if b==0 then return s[18](a.priority)end local c=a.priority*a.steps+math.max(-a.edge,math.min(a.edge,b))return c<0 and"-"..s[18](-c)..a.exponent or s[18](c)..a.exponent end else
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end end end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
