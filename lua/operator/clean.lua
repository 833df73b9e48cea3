--!df flags=allow-undeclared-keys
-- EMQ.CLEAN. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=a[4]local f=b[1]local g=s[3](e)local h=s[4](e)local i=#b>1 and b[#b]=="fail"local j=i and#b-1 or#b local k=0 for l=1,j-1 do local m=b[l+1]local n=e.."job:"..m local o=d("HMGET",n,"state","group","dedup","lock")if o[0+1]==f and o[3+1]==false and d("EXISTS",n..":lock")==0 then if d("ZSCORE",s[5](e,f,o[1+1]),m)~=false then if h>0 then s[30](e,"removed",m,o[2+1],{"state",f})end s[6](e,m,o[1+1],o[2+1],i and"a required child was removed"or"")k=k+1 end end end if k>0 then s[7](e,g)end return k end,
function(a,b)if#a~=4 then return"ERR EMQ.CLEAN takes 4 keys"end if#b<1 then return"ERR wrong number of arguments for 'EMQ.CLEAN' command"end if b[1]~="pending"and b[1]~="scheduled"and b[1]~="awaiting_children"and b[1]~="dead"and b[1]~="completed"then return"ERR EMQ.CLEAN bad argument state"end if#b>1001 then return"ERR EMQ.CLEAN bad argument ids"end local c=a[4]if not s[8](c)or a[1]~=c.."pending"or a[2]~=c.."schedule"or a[3]~=c.."dead"then return"ERR EMQ.CLEAN keys do not match the wire-4 layout"end return""end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a)return s.call("EXISTS",a.."listeners")==0 and 0 or s[9](a)end,
function(a,b,c)if b=="dead"or b=="completed"then return a..b end if b=="awaiting_children"then return a.."awaiting"end if b=="scheduled"then return a.."schedule"end return c==false and a.."pending"or s[10](a,c)end,
function(a,b,c,d,e)local f=s.call f("ZCARD",a.."active")f("ZCARD",a.."schedule")f("ZCARD",a.."dead")f("ZCARD",a.."completed")f("ZCARD",a.."expiry")f("ZCARD",a.."ttl")if c~=false then s[11](a,{c},1)end local g=c~=false and f("HEXISTS",a.."job:"..b,"held")==1 local h=s[12](a,b,d,true)local i=f("HMGET",a.."job:"..b,"wait","attempts","state","parent","steps")local j=s[13](a,i[1+1])local k=i[2+1]local l=k=="awaiting_children"if l then f("ZCARD",a.."awaiting")end if k=="dead"or k=="completed"then i[3+1]=false end local m=s[14](a,b,i[3+1],e,false)if s[15](i[0+1],0)>0 then s[16](a,b)end f("ZREM",a.."pending",b)local n=f("ZREM",a.."active",b)local o=f("ZREM",a.."schedule",b)f("ZREM",a.."dead",b)f("ZREM",a.."completed",b)f("ZREM",a.."expiry",b)f("ZREM",a.."ttl",b)if l then f("ZREM",a.."awaiting",b)end if c~=false then s[17](a,c,b)if n==1 or o==1 and g then s[18](a,c)end if l or i[4+1]~=false then s[31](a,b,c)end end s[19](a.."job:"..b)s[20](a,{b},{j})s[21](a,m)s[22](a,h)end,
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[32](a)then return end s[23](d)end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a)local b=s.call("GET",a.."listeners")if b==false then return 0 end return s[24](b,1,9007199254740991)and tonumber(b)>s[25]()and 2 or 1 end,
function(a,b)return a.."g:"..b..":pending"end,
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[10](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end,
function(a,b,c,d)local e if c==false then e=false else e=s[33](a,b,c,d)end return e end,
function(a,b)if b==false or not s[24](b,1,9007199254740991)then return 0 end s.call("ZCARD",a.."tokens")return math.min(tonumber(b),134217728-1)end,
function(a,b,c,d,e)return s[26](a,b,c,d==""and"removed"or"discarded",d,true,e)end,
function(a,b)local c=s[25]()local d=b>0 and math.min(c+b,9007199254740991)or 0 if a==false or not s[24](a,0,9007199254740991)then return d end local e=tonumber(a)return e>c and math.max(e,d)or d end,
function(a,b)s.call("PUBLISH",a.."results",b)end,
function(a,b,c)local d=s.call local e=s[10](a,b)local f=d("ZREM",e,c)if f==1 then s[34](a,b)end if f==1 and d("ZCARD",e)==0 and s[27](a,b)then d("LREM",a.."ring",1,b)end return f end,
function(a,b)local c=s.call local d=c("HINCRBY",a.."gactive",b,-1)if d<=0 then c("HDEL",a.."gactive",b)end local e=c("HGET",a.."glimit",b)if e==false then return end local f=tonumber(e)if d>=f or d+1<f then return end if c("ZCARD",s[10](a,b))==0 then return end if c("SISMEMBER",a.."paused",b)==1 or s[28](a,b)then return end c("RPUSH",a.."ring",b)end,
function(a)local b=s.call("DEL",a,a..":logs",a..":lock",a..":result",a..":dependencies",a..":processed",a..":failed",a..":unsuccessful",a..":children",a..":parents")if b>1 then s[29](a)end end,
function(a,b,c)local d=s.call local e=a.."tokens"local f=#b local g=0 for h=0,f-1 do if c[h+1]>0 then d("ZADD",e,math.floor(s[25]()/60000)*134217728+c[h+1],b[h+1])g=g+1 end end if g==0 then return end local i=d("ZCARD",e)-10000 if i>0 then d("ZREMRANGEBYRANK",e,0,i-1)end d("PEXPIRE",e,86400000)end,
function(a,b)if b==false then return end local c=b.links local d=b.failure==""or c.policy~="fp"local e=d and"removed"or b.failure if c.parent~=""then s[35](a,c.parent,c.child,e,c.policy,d,b.open)end s[36](a,c,b.failure)end,
function(a,b)if b==false then return end if#b.keys>0 then s.call("DEL",unpack(b.keys))end if b.next~=""then s[37](a,b)end end,
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a,b,c,d,e,f,g)local h if c==false then h=false else h=s[38](a,b,c,d,e,f,g)end return h end,
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end,
function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end,
function(a)s.call("DEL",a..":steps",a..":sent")end}
setmetatable(s,{__index=function(_,k)local f if k<=77 then if k<=53 then if k<=41 then if k<=35 then if k<=32 then if k<=30 then
f=function(a,b,c,d,e)e[#e+1]="alias"e[#e+1]=s[39](a,c,d)s[40](a,b,c,e)end else if k<=31 then
f=function(a,b,c)local d=s[41](a,c)if s.call("ZSCORE",d,b)~="0"then return false end s.call("ZREM",d,b)if#s[42](d)==0 then s[43](a,c)end s[44](a,c)return true end else
f=function(a)return s[45](a)end end end else if k<=33 then
f=function(a,b,c,d)local e=s.call local f=e("HMGET",a.."job:"..b,"alias","next")local g={nil,nil,nil,nil}local h=c==""and""or a.."de:"..c local i if h==""then i=false else i=e("GET",h)end local j=i if j==b then g[1]=h end if not s[46](j,b)then h=""end if d and f[1]~=false and f[1]~=""then local k=a.."de:"..f[1]if e("GET",k)==b then g[#g+1]=k end end local l=f[2]if l==false then return{keys=g,key=h,next="",at=false,alias=""}end local m=e("HMGET",a.."job:"..l,"state","alias","follow_at","dedup")if m[4]~=c then h=""end local n=e("ZSCORE",a.."schedule",l)if m[1]~="scheduled"or n==false or tonumber(n)~=9007199254740991 then return{keys=g,key=h,next="",at=false,alias=""}end local k=""if m[2]~=false and m[2]~=""then k=a.."de:"..m[2]if not s[46](e("GET",k),b)then k=""end end return{keys=g,key=h,next=l,at=m[3],alias=k}end else if k<=34 then
f=function(a,b)if s[47](a)then s[48](a,b)end end else
f=function(a,b,c,d,e,f,g)local h=s.call local i=a.."job:"..b local j=h("HMGET",i,unpack(({"state","group","priority","wait_until","attempts","delay","steps"})))local k=j[0+1]if k==false or h("HEXISTS",i..":processed",c)==1 then return 0 end if h("HEXISTS",i..":unsuccessful",c)==1 then return 0 end local l=h("HGET",i..":children",c)if s[49](l)then return 0 end local m=s[50](l,e,f,d)if m=="wt"then return 0 end if m=="fp"then if h("HEXISTS",i..":failed",c)==1 then return 0 end h("HDEL",i..":processed",c)h("HSET",i..":failed",c,d)if h("EXISTS",i..":dependencies")==0 then h("SET",i..":dependencies",0)end if k=="awaiting_children"and s[51](a,b,c,d)then return 2 end return 1 end h("HDEL",i..":failed",c)local n=s[52](i,c,d,l,m)local o=k=="awaiting_children"local p=k=="active"or o and j[4+1]~="0"if m=="co"and p then h("HSET",i,"eager","1")end if n and o then s[53](a,b,j,g)end if j[6+1]~=false then s[54](a,b,g)end return 1 end end end end else if k<=38 then if k<=36 then
f=function(a,b,c)local d=b.far local e=#d for f=0,e-1,4 do if c~=""and d[f+4]=="fp"then s[55](a,d,f,"fp",c)else s[55](a,d,f,"id","removed")end end end else if k<=37 then
f=function(a,b)local c=s.call local d=b.next local e=s[25]()c("HDEL",a.."job:"..d,"follows","follow_at")if b.key~=""then c("SET",b.key,d)end if b.alias~=""then c("SET",b.alias,d)end c("ZADD",a.."schedule",b.at==false and e or math.max(e,tonumber(b.at)),d)s[56](a,d)end else
f=function(a,b,c,d,e,f,g)local h=g==false and s[57]()or g local i=s[58](a,b,c,true)local j=false if i.parent~=""then j=f and s[3](a)local k=d~="discarded"and d or(i.policy=="fp"and"failed"or"removed")s[59](a,i.parent,i.child,k,i.policy,e,h)end if#i.far>0 then s[60](a,h)end return{links=i,open=j,failure=d=="discarded"and e or""}end end end else if k<=39 then
f=function(a,b,c)if c==false then return""end local d=s.call("HGET",a.."job:"..b,"alias")return d==false and""or d end else if k<=40 then
f=function(a,b,c,d)local e="{\"event\":\""..b.."\",\"job\":"..s[61](c)local f=#d for g=0,f-1,2 do e=e..s[62](d[g+1],d[g+2])end s[63](a,b,c,d,#e)s.call("PUBLISH",a.."events",e.."}")end else
f=function(a,b)return a.."g:"..b..":hold"end end end end end else if k<=47 then if k<=44 then if k<=42 then
f=function(a)return s.call("ZRANGEBYSCORE",a,0,0,"LIMIT",0,1)end else if k<=43 then
f=function(a,b)local c=s[41](a,b)s.call("ZREM",a.."gheld",b)s[64](c,s.call("ZRANGE",c,0,-1))end else
f=function(a,b)if s.call("ZCARD",s[10](a,b))==0 or not s[65](a,b)then return end s.call("LREM",a.."ring",0,b)s.call("RPUSH",a.."ring",b)end end end else if k<=45 then
f=function(a)local b=s.call if s[66](a.."rest")=="zset"and s[67](a,"")>s[25]()then return true end local c=s[68](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[66](a.."active")=="zset"and b("ZCARD",a.."active")>=c end else if k<=46 then
f=function(a,b)return a==false or a==b end else
f=function(a)return s[66](a.."gindex:depths")=="zset"and s[66](a.."gindex:names")=="zset"end end end end else if k<=50 then if k<=48 then
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[69](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[69](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end else if k<=49 then
f=function(a)return a~=false and s[70](a,0)=="-"end else
f=function(a,b,c,d)local e=a==false and b or string.sub(a,1,2)if e=="wt"and(string.find(d,"a required child was ",nil,true)or 0)-1==0 then return"id"end return c and e~="rm"and"id"or e end end end else if k<=51 then
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=e("HMGET",f,"state","group","dedup","wait","parent")local h=s[12](a,b,g[2+1],false)local i=g[1+1]s[71](a,b)if i~=false and s[31](a,b,i)then s[7](a,s[3](a))end e("HDEL",f,"expires")e("HSET",f,"failed_child",c)e("ZADD",a.."ttl",s[25](),b)s[72](a,b,d,s[73](),s[15](g[3+1],0))local j=g[4+1]if j~=false then s[74](a,s[58](a,b,j,false),d)end s[22](a,h)return j~=false end else if k<=52 then
f=function(a,b,c,d,e)local f=s.call if e=="rm"and d~=false then f("HSET",a..":children",b,"-"..string.sub(d,3))else f("HSET",a..":unsuccessful",b,c)end local g=d~=false or f("EXISTS",a..":children")==0 return s[75](a,g and 1 or 0)==0 or e=="co"end else
f=function(a,b,c,d)s[71](a,b)local e=c[5+1]if e~=false and c[4+1]=="0"and s[24](e,1,9007199254740991)then s[76](a,b,e)return end if c[3+1]~=false then s.call("HDEL",a.."job:"..b,"wait_until")end s.call("HSET",a.."job:"..b,"state","pending")local f=c[1+1]if f==false or not s[77](a,b,f)then s[78](a,b,f,c[2+1])end if d then s[7](a,true)end end end end end end end else if k<=65 then if k<=59 then if k<=56 then if k<=54 then
f=function(a,b,c)s.call("HINCRBY",a.."job:"..b..":steps","version",1)s[79](a,b,c)end else if k<=55 then
f=function(a,b,c,d,e)local f="\0fail\0"..b[c+1].."\0"..b[c+2].."\0"..b[c+3]s.call("RPUSH",a.."flow:outbox",f.."\0"..d.."\0"..e)end else
f=function(a,b)local c=s.call("ZRANGE",a.."schedule",0,0)if#c>0 and c[1]==b then s[23](a.."wake")end end end end else if k<=57 then
f=function()return{outbox=false,decided={nil,nil,nil,nil},read={nil,nil,nil,nil}}end else if k<=58 then
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=s[80](a)local h=e("HMGET",f,"parent_queue","parent_policy","parent_as")local i=e("HGETALL",f..":parents")local j={nil,nil,nil,nil}local k=h[3]==false and b or h[3]local l=s[81](h[2])local m=(h[1]==false or h[1]=="")and g or h[1]local n=d and m==g if s[82](c)and c~=b and not n then j[1]=m j[2]=c j[3]=k j[4]=l end local o=#i for p=0,o-1,2 do local q=i[p+1]local r=i[p+2]local t=#j j[t+1]=#r>3 and string.sub(r,4)or g j[t+2]=string.sub(q,1,14)j[t+3]=#q>14 and string.sub(q,16)or b j[t+4]=s[81](string.sub(r,1,2))end return{parent=n and s[82](c)and c~=b and c or"",child=k,policy=l,far=j}end else
f=function(a,b,c,d,e,f,g)local h=s.call local i=a.."job:"..b if d~="failed"and g.read["p:"..b]==true then return end g.read["p:"..b]=true local j=h("HMGET",i,"state","group","dedup","wait","parent")if j[0+1]==false then return end local k=h("HGET",i..":children",c)local l=h("HEXISTS",i..":processed",c)==1 local m=h("HEXISTS",i..":unsuccessful",c)==1 local n=h("HEXISTS",i..":failed",c)==1 h("GET",i..":dependencies")if j[0+1]~="awaiting_children"then return end h("ZCARD",a.."awaiting")h("ZCARD",a.."schedule")s[83](a,j[1+1])if d=="done"or l or m or s[49](k)then return end local o=s[50](k,e,d=="removed",f)if o~="fp"and o~="co"then return end if o=="fp"and not n and g.decided["p:"..b]~=true then s[84](a,b,j,f,g)end g.decided["p:"..b]=true end end end end else if k<=62 then if k<=60 then
f=function(a,b)if b.outbox then return end b.outbox=true if s.call("LLEN",a.."flow:outbox")==0 then s.call("PUBLISH",a.."control","f")end end else if k<=61 then
f=function(a)local b,c=string.find(a,"^[a-~#-[ !_]*")if c==#a then return'"'..a..'"'end b,c=string.find(a,"^[ -~]*")if c==#a then return'"'..string.gsub(a,'["\\]',"\\%0")..'"'end return'"'..s[85](string.find(a,"[\128-\255]")and s[86](a)or a)..'"'end else
f=function(a,b)if b==""then return""end local c=#b>1024 and a~="result"return",\""..a.."\":"..s[61](c and string.sub(b,1,1024)or b)end end end else if k<=63 then
f=function(a,b,c,d,e)local f=s.call("HMGET",a.."meta","events_bytes","events_ms")local g=f[1]if g==false or not s[24](g,65536,9007199254740991)then return end local h=a.."stream:events"local i=f[2]local j=s[25]()local k=i~=false and s[24](i,1,j)and j-tonumber(i)or 0 local l=s[87](k).."-0"local m=b=="added"or b=="deduplicated"if not m then s.call("XTRIM",h,"MINID","=",l)end local n=s.call("XREVRANGE",h,"+","-","COUNT",1)local o=#n==0 and 0 or s[88](n[1][2])local p=o+e+64 local q={"sum",s[87](p),"event",b}if c~=""then q[5]="job"q[6]=c end local r=#d for t=0,r-1,2 do local u=d[t+2]if u~=""then q[#q+1]=d[t+1]q[#q+1]=#u>1024 and d[t+1]~="result"and string.sub(u,1,1024)or u end end s.call("XADD",h,"*",unpack(q))if m then s.call("XTRIM",h,"MINID","=",l)end if math.floor(o/8192)~=math.floor(p/8192)then s[89](h,p,tonumber(g)-32768)end end else if k<=64 then
f=function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end else
f=function(a,b)return s[27](a,b)and not s[28](a,b)end end end end end else if k<=71 then if k<=68 then if k<=66 then
f=function(a)return redis.call("TYPE",a).ok end else if k<=67 then
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end else
f=function(a,b,c)return a~=false and s[24](a,0,b)and tonumber(a)or c end end end else if k<=69 then
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[24](c,0,9007199254740991)and tonumber(c)or 0 end else if k<=70 then
f=function(a,b)return string.sub(a,b+1,b+1)end else
f=function(a,b)s.call("ZREM",a.."awaiting",b)s.call("ZREM",a.."schedule",b)end end end end else if k<=74 then if k<=72 then
f=function(a,b,c,d,e)local f=s.call local g=a.."job:"..b if d.deadCount==0 then local h=s[13](a,f("HGET",g,"attempts"))s[19](g)s[20](a,{b},{h})else f("HSET",g,"state","dead","last_error",c,"finished_at",s[25]())s[90](a,"dead",b,d.deadMs)end s[91](a,"failed",1)if e>0 then s[92](a,b,"k"..c,e)end end else if k<=73 then
f=function()return{doneCount=-1,doneMs=0,deadCount=9007199254740991,deadMs=0,resultMs=0,audience=0,wakes=true}end else
f=function(a,b,c)local d=b.far local e=#d for f=0,e-1,4 do s[55](a,d,f,d[f+4],c)end end end end else if k<=75 then
f=function(a,b)local c=s[93](a)if c==false or b==0 then return-1 end local d=math.max(0,s[94](c)-b)s.call("SET",a..":dependencies",d)return d end else if k<=76 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"state","scheduled")s.call("ZADD",a.."schedule",s[95](tonumber(c)),b)s[56](a,b)end else
f=function(a,b,c)if not s[31](a,b,c)then return false end s[96](a,b,c)return true end end end end end end end else if k<=101 then if k<=89 then if k<=83 then if k<=80 then if k<=78 then
f=function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","awaited_by")local f=s[97](s[98](a,c),e[1]=="0",e[2]~=false)local g=e[3]s[99](a,b,c,s[100](d),f)if c~=false and g~=false then s[101](a,b,c,g)end end else if k<=79 then
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","attempts","steps")if d[0+1]=="scheduled"and s[102](d[2+1],d[1+1])then s[103](a,b,c)end end else
f=function(a)return string.sub(a,6,-3)end end end else if k<=81 then
f=function(a)return a=="id"and"id"or"fp"end else if k<=82 then
f=function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end local b="AzL8n0Y58m7"for c=1,11 do local d,e=string.byte(a,c+3),string.byte(b,c)if d~=e then return d<e end end return true end else
f=function(a,b)if b==false then s.call("ZCARD",a.."pending")else s[11](a,{b},1)end end end end end else if k<=86 then if k<=84 then
f=function(a,b,c,d,e)local f=s.call f("ZCARD",a.."dead")f("ZCARD",a.."ttl")s[104](a,"failed")s[12](a,b,c[2+1],false)if c[4+1]~=false then f("HLEN",a.."job:"..b..":parents")s[60](a,e)end if s[15](c[3+1],0)>0 then s[16](a,b)end if s[4](a)>0 then s[30](a,"dead",b,c[2+1],{"error",d})end end else if k<=85 then
f=function(a)local b={["\8"]="\\b",["\9"]="\\t",["\10"]="\\n",["\12"]="\\f",["\13"]="\\r",['"']='\\"',["\\"]="\\\\"}local c=string.gsub(a,'[%z\1-\31"\\]',function(d)return b[d]or string.format("\\u%04x",string.byte(d))end)return c end else
f=function(a)local b,c,d={},1,#a while c<=d do local e=string.byte(a,c)local f,g,h=s[105](e)local i=c local j=e<128 if f then while i-c<f do local k=string.byte(a,i+1)if not k or k<g or k>h then break end g,h=128,191 i=i+1 end j=i-c==f end b[#b+1]=j and string.sub(a,c,i)or"\239\191\189"c=i+1 end return table.concat(b)end end end else if k<=87 then
f=function(a)return string.format("%.0f",a)end else if k<=88 then
f=function(a)return a[1]=="sum"and s[24](a[2],0,9007199254740991)and tonumber(a[2])or 0 end else
f=function(a,b,c)local d=s.call("XRANGE",a,"-","+","COUNT",200)local e=#d local f=""for g=0,e-1 do local h=d[g+1]f=h[1]if b-s[88](h[2])<=c then break end end if f~=""then s.call("XTRIM",a,"MINID","=",f)end end end end end end else if k<=95 then if k<=92 then if k<=90 then
f=function(a,b,c,d)local e=s[25]()s.call("ZADD",a..b,e,c)if d>0 then s.call("ZADD",a.."expiry",math.min(e+d,9007199254740991),c)end end else if k<=91 then
f=function(a,b,c)local d=s.call local e=a.."metrics:"..b..":minutes"local f=math.floor(s[25]()/60000)d("HINCRBY",a.."metrics:"..b,"count",c)if d("HINCRBY",e,f,c)==c then s[106](e,f)end end else
f=function(a,b,c,d)s.call("SET",a.."job:"..b..":result",c,"PXAT",d)end end end else if k<=93 then
f=function(a)local b=s.call("GET",a..":dependencies")if b==false then s.call("SET",a..":dependencies",0)end return b end else if k<=94 then
f=function(a)return a~=false and s[24](a,0,9007199254740991)and tonumber(a)or 0 end else
f=function(a)return math.min(s[25]()+a,9007199254740991)end end end end else if k<=98 then if k<=96 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[107](a,c,b,(-1))end else if k<=97 then
f=function(a,b,c)if b and(c or a=="lifo")then return 1 end return a==""and 0 or 2 end else
f=function(a,b)if b~=false and s[66](a.."gordered")=="set"and s[108](a,b)then return"fifo"end local c if s[66](a.."meta")=="hash"then c=s.call("HGET",a.."meta","order")else c=false end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end end end else if k<=99 then
f=function(a,b,c,d,e)if e~=0 then s[109](a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[107](a,c,b,d)end end else if k<=100 then
f=function(a)return a==false and 0 or tonumber(a)end else
f=function(a,b,c,d)local e=s.call local f=s[41](a,c)if e("ZCARD",f)==0 then return end if#d==14 and not s[110](a,d)then return end local g=1+s[100](e("HGET",a.."job:"..b,"priority"))if e("ZADD",f,g,b)==1 then s[44](a,c)end end end end end end end else if k<=113 then if k<=107 then if k<=104 then if k<=102 then
f=function(a,b)return a~=false and a==b end else if k<=103 then
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","group","priority","owner")s[83](a,d[1+1])s.call("ZREM",a.."schedule",b)if d[0+1]=="awaiting_children"then s.call("ZREM",a.."awaiting",b)end s[111](a,b,d)s[7](a,c)end else
f=function(a,b)s.call("HGET",a.."metrics:"..b,"count")s.call("HLEN",a.."metrics:"..b..":minutes")end end end else if k<=105 then
f=function(a)if a>=194 and a<=223 then return 1,128,191 end if a==224 then return 2,160,191 end if a==237 then return 2,128,159 end if a>=225 and a<=239 then return 2,128,191 end if a==240 then return 3,144,191 end if a>=241 and a<=243 then return 3,128,191 end if a==244 then return 3,128,143 end return nil end else if k<=106 then
f=function(a,b)local c=s.call if c("HLEN",a)<=240 then return end for d,e in ipairs(c("HKEYS",a))do if not s[24](e,0,9007199254740991)or tonumber(e)<=b-240 then c("HDEL",a,e)end end end else
f=function(a,b,c,d)local e=s.call local f=s[10](a,b)local g=e("ZADD",f,d,c)s[34](a,b)if g==1 and e("ZCARD",f)==1 and s[65](a,b)then e("RPUSH",a.."ring",b)end end end end end else if k<=110 then if k<=108 then
f=function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end else if k<=109 then
f=function(a,b,c,d,e)local f=s[112](s[113](a,c),d)local g=c~=false and s.call("ZCARD",f.key)==0 if e==1 then s[114](f,b)elseif e==2 then s[115](f,b)else for h,i in ipairs(b)do s[116](f,i)end end if c~=false then s[34](a,c)end if c~=false and g and s[65](a,c)then s.call("RPUSH",a.."ring",c)end end else
f=function(a,b)local c=a.."job:"..b local d=s.call("HGET",c,"state")return d=="awaiting_children"or d=="scheduled"and s[117](c,s.call("HGET",c,"attempts"))end end end else if k<=111 then
f=function(a,b,c)local d=a.."job:"..b s.call("HSET",d,"state","pending")if c[4]~=false then s.call("HDEL",d,"owner")end local e=c[2]if e==false then s[118](a,b,e,c[3])elseif c[1]~="awaiting_children"or not s[77](a,b,e)then s[119](a,b,e,c[3])end end else if k<=112 then
f=function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{key=a,priority=b,steps=c,exponent=d,edge=c/2-1}end else
f=function(a,b)return b==false and a.."pending"or s[10](a,b)end end end end end else if k<=119 then if k<=116 then if k<=114 then
f=function(a,b)s[120](a,b,s[121](a,-a.edge,-1,-(a.steps/4))-1,-1)end else if k<=115 then
f=function(a,b)s[120](a,b,0,0)if s[122](a,b)then return end local c=s[121](a,a.edge,0,0)if c>0 or not s[123](a,b)then s[120](a,b,c+1,1)end end else
f=function(a,b)s[120](a,{b},s[121](a,a.edge,0,-1)+1,0)end end end else if k<=117 then
f=function(a,b)return s[102](s.call("HGET",a,"steps"),b)end else if k<=118 then
f=function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","deferred","awaited_by")local f=s[97](s[98](a,c),e[1]=="0",e[2]~=false)local g=e[3]~=false and e[3]~="1"s[99](a,b,c,s[100](d),f==0 and g and 3 or f)local h=e[4]if c~=false and h~=false then s[101](a,b,c,h)end end else
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=e("HMGET",f,"held","due","steps")if g[1+1]~=false then e("HDEL",f,"due")end if g[0+1]==false then if g[2+1]==false or not s[77](a,b,c)then s[118](a,b,c,d)end return end s[124](a,b,c)s[18](a,c)end end end end else if k<=122 then if k<=120 then
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[125](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[125](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a.key,unpack(e))e={nil,nil,nil,nil}end end end else if k<=121 then
f=function(a,b,c,d)local e=s[125](a,b)local f=s[125](a,c)local g=b<c and s.call("ZRANGE",a.key,e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a.key,e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")return#g==0 and d or s[126](g[2],a.steps)-a.priority*a.steps end else
f=function(a,b)local c=#b local d=s[125](a,a.edge)local e=s.call("ZRANGE",a.key,d,a.priority,"BYSCORE","REV","LIMIT",0,c)for f=0,c-1 do if e[f+1]~=b[c-1-f+1]then return false end end return true end end end else if k<=124 then if k<=123 then
f=function(a,b)local c=128+#b local d=s.call("ZRANGE",a.key,a.priority,a.priority,"BYSCORE","LIMIT",0,c+1)local e=s[121](a,-1,-a.edge,-(a.steps/4))if#d>c or e+#d>=0 then return false end local f={nil,nil,nil,nil}for g,h in ipairs(b)do f["#"..h]=true end local i={nil,nil,nil,nil}for g,h in ipairs(d)do if f["#"..h]~=true then i[#i+1]=h end end for g,h in ipairs(b)do i[#i+1]=h end s[120](a,i,e+1,1)return true end else
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[107](a,c,b,(-1))end end else if k<=125 then
f=function(a,b)if b==0 then return s[87](a.priority)end local c=a.priority*a.steps+math.max(-a.edge,math.min(a.edge,b))return c<0 and"-"..s[87](-c)..a.exponent or s[87](c)..a.exponent end else
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end end end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
