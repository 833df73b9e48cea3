--!df flags=allow-undeclared-keys
-- EMQ.CANCEL. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=d("HMGET",a[1],"state","group","dedup","steps")local f=e[0+1]local g=f=="pending"or f=="scheduled"or f=="awaiting_children"if f~="active"and not g then return-1 end if s[3](a[3])>0 then s[32](a[3],"cancelled",b[1],e[2+1],{"state",f,"reason",b[2]})end if f=="active"then s[4](a[3],"c",b[1])d("HDEL",a[1],"cancel")d("HSET",a[1],"cancel",b[2])return 1 end local h=s[5](a[3])if s[6](e[3+1])then d("HDEL",a[1],"cancel")d("HSET",a[1],"cancel",b[2])if f~="pending"and not s[7](a[3],b[1])then s[33](a[3],b[1],h)end return 1 end local i=b[2]==""and"a required child was ".."cancelled"or"a required child was ".."cancelled: "..b[2]s[8](a[3],b[1],e[1+1],e[2+1],#b>2 and i or"")if e[1+1]~=false then s[9](a[3],h)end return 2 end,
function(a,b)if#a~=3 then return"ERR EMQ.CANCEL takes 3 keys"end if#b<2 or#b>3 then return"ERR wrong number of arguments for 'EMQ.CANCEL' command"end if#b>2 and b[3]~="fail"then return"ERR EMQ.CANCEL bad argument parents"end local c=a[3]if not s[10](c)or a[1]~=c.."job:"..b[1]or a[2]~=c.."active"then return"ERR EMQ.CANCEL keys do not match the wire-4 layout"end return""end,
function(a)return s.call("EXISTS",a.."listeners")==0 and 0 or s[11](a)end,
function(a,b,c)s.call("PUBLISH",a.."control",b..c)end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a)return a~=false and a~="messages"end,
function(a,b)local c=s.call("ZSCORE",a.."schedule",b)return c~=false and s[12](c,9007199254740991,9007199254740991)and s.call("HEXISTS",a.."job:"..b,"follows")==1 end,
function(a,b,c,d,e)local f=s.call f("ZCARD",a.."active")f("ZCARD",a.."schedule")f("ZCARD",a.."dead")f("ZCARD",a.."completed")f("ZCARD",a.."expiry")f("ZCARD",a.."ttl")if c~=false then s[13](a,{c},1)end local g=c~=false and f("HEXISTS",a.."job:"..b,"held")==1 local h=s[14](a,b,d,true)local i=f("HMGET",a.."job:"..b,"wait","attempts","state","parent","steps")local j=s[15](a,i[1+1])local k=i[2+1]local l=k=="awaiting_children"if l then f("ZCARD",a.."awaiting")end if k=="dead"or k=="completed"then i[3+1]=false end local m=s[16](a,b,i[3+1],e,false)if s[17](i[0+1],0)>0 then s[18](a,b)end f("ZREM",a.."pending",b)local n=f("ZREM",a.."active",b)local o=f("ZREM",a.."schedule",b)f("ZREM",a.."dead",b)f("ZREM",a.."completed",b)f("ZREM",a.."expiry",b)f("ZREM",a.."ttl",b)if l then f("ZREM",a.."awaiting",b)end if c~=false then s[19](a,c,b)if n==1 or o==1 and g then s[20](a,c)end if l or i[4+1]~=false then s[34](a,b,c)end end s[21](a.."job:"..b)s[22](a,{b},{j})s[23](a,m)s[24](a,h)end,
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[35](a)then return end s[25](d)end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a)local b=s.call("GET",a.."listeners")if b==false then return 0 end return s[12](b,1,9007199254740991)and tonumber(b)>s[26]()and 2 or 1 end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[27](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end,
function(a,b,c,d)local e if c==false then e=false else e=s[36](a,b,c,d)end return e end,
function(a,b)if b==false or not s[12](b,1,9007199254740991)then return 0 end s.call("ZCARD",a.."tokens")return math.min(tonumber(b),134217728-1)end,
function(a,b,c,d,e)return s[28](a,b,c,d==""and"removed"or"discarded",d,true,e)end,
function(a,b)local c=s[26]()local d=b>0 and math.min(c+b,9007199254740991)or 0 if a==false or not s[12](a,0,9007199254740991)then return d end local e=tonumber(a)return e>c and math.max(e,d)or d end,
function(a,b)s.call("PUBLISH",a.."results",b)end,
function(a,b,c)local d=s.call local e=s[27](a,b)local f=d("ZREM",e,c)if f==1 then s[37](a,b)end if f==1 and d("ZCARD",e)==0 and s[29](a,b)then d("LREM",a.."ring",1,b)end return f end,
function(a,b)local c=s.call local d=c("HINCRBY",a.."gactive",b,-1)if d<=0 then c("HDEL",a.."gactive",b)end local e=c("HGET",a.."glimit",b)if e==false then return end local f=tonumber(e)if d>=f or d+1<f then return end if c("ZCARD",s[27](a,b))==0 then return end if c("SISMEMBER",a.."paused",b)==1 or s[30](a,b)then return end c("RPUSH",a.."ring",b)end,
function(a)local b=s.call("DEL",a,a..":logs",a..":lock",a..":result",a..":dependencies",a..":processed",a..":failed",a..":unsuccessful",a..":children",a..":parents")if b>1 then s[31](a)end end,
function(a,b,c)local d=s.call local e=a.."tokens"local f=#b local g=0 for h=0,f-1 do if c[h+1]>0 then d("ZADD",e,math.floor(s[26]()/60000)*134217728+c[h+1],b[h+1])g=g+1 end end if g==0 then return end local i=d("ZCARD",e)-10000 if i>0 then d("ZREMRANGEBYRANK",e,0,i-1)end d("PEXPIRE",e,86400000)end,
function(a,b)if b==false then return end local c=b.links local d=b.failure==""or c.policy~="fp"local e=d and"removed"or b.failure if c.parent~=""then s[38](a,c.parent,c.child,e,c.policy,d,b.open)end s[39](a,c,b.failure)end,
function(a,b)if b==false then return end if#b.keys>0 then s.call("DEL",unpack(b.keys))end if b.next~=""then s[40](a,b)end end,
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a,b)return a.."g:"..b..":pending"end,
function(a,b,c,d,e,f,g)local h if c==false then h=false else h=s[41](a,b,c,d,e,f,g)end return h end,
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end,
function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end,
function(a)s.call("DEL",a..":steps",a..":sent")end}
setmetatable(s,{__index=function(_,k)local f if k<=79 then if k<=55 then if k<=43 then if k<=37 then if k<=34 then if k<=32 then
f=function(a,b,c,d,e)e[#e+1]="alias"e[#e+1]=s[42](a,c,d)s[43](a,b,c,e)end else if k<=33 then
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","group","priority","owner")s[44](a,d[1+1])s.call("ZREM",a.."schedule",b)if d[0+1]=="awaiting_children"then s.call("ZREM",a.."awaiting",b)end s[45](a,b,d)s[9](a,c)end else
f=function(a,b,c)local d=s[46](a,c)if s.call("ZSCORE",d,b)~="0"then return false end s.call("ZREM",d,b)if#s[47](d)==0 then s[48](a,c)end s[49](a,c)return true end end end else if k<=35 then
f=function(a)return s[50](a)end else if k<=36 then
f=function(a,b,c,d)local e=s.call local f=e("HMGET",a.."job:"..b,"alias","next")local g={nil,nil,nil,nil}local h=c==""and""or a.."de:"..c local i if h==""then i=false else i=e("GET",h)end local j=i if j==b then g[1]=h end if not s[51](j,b)then h=""end if d and f[1]~=false and f[1]~=""then local k=a.."de:"..f[1]if e("GET",k)==b then g[#g+1]=k end end local l=f[2]if l==false then return{keys=g,key=h,next="",at=false,alias=""}end local m=e("HMGET",a.."job:"..l,"state","alias","follow_at","dedup")if m[4]~=c then h=""end local n=e("ZSCORE",a.."schedule",l)if m[1]~="scheduled"or n==false or tonumber(n)~=9007199254740991 then return{keys=g,key=h,next="",at=false,alias=""}end local k=""if m[2]~=false and m[2]~=""then k=a.."de:"..m[2]if not s[51](e("GET",k),b)then k=""end end return{keys=g,key=h,next=l,at=m[3],alias=k}end else
f=function(a,b)if s[52](a)then s[53](a,b)end end end end end else if k<=40 then if k<=38 then
f=function(a,b,c,d,e,f,g)local h=s.call local i=a.."job:"..b local j=h("HMGET",i,unpack(({"state","group","priority","wait_until","attempts","delay","steps"})))local k=j[0+1]if k==false or h("HEXISTS",i..":processed",c)==1 then return 0 end if h("HEXISTS",i..":unsuccessful",c)==1 then return 0 end local l=h("HGET",i..":children",c)if s[54](l)then return 0 end local m=s[55](l,e,f,d)if m=="wt"then return 0 end if m=="fp"then if h("HEXISTS",i..":failed",c)==1 then return 0 end h("HDEL",i..":processed",c)h("HSET",i..":failed",c,d)if h("EXISTS",i..":dependencies")==0 then h("SET",i..":dependencies",0)end if k=="awaiting_children"and s[56](a,b,c,d)then return 2 end return 1 end h("HDEL",i..":failed",c)local n=s[57](i,c,d,l,m)local o=k=="awaiting_children"local p=k=="active"or o and j[4+1]~="0"if m=="co"and p then h("HSET",i,"eager","1")end if n and o then s[58](a,b,j,g)end if j[6+1]~=false then s[59](a,b,g)end return 1 end else if k<=39 then
f=function(a,b,c)local d=b.far local e=#d for f=0,e-1,4 do if c~=""and d[f+4]=="fp"then s[60](a,d,f,"fp",c)else s[60](a,d,f,"id","removed")end end end else
f=function(a,b)local c=s.call local d=b.next local e=s[26]()c("HDEL",a.."job:"..d,"follows","follow_at")if b.key~=""then c("SET",b.key,d)end if b.alias~=""then c("SET",b.alias,d)end c("ZADD",a.."schedule",b.at==false and e or math.max(e,tonumber(b.at)),d)s[61](a,d)end end end else if k<=41 then
f=function(a,b,c,d,e,f,g)local h=g==false and s[62]()or g local i=s[63](a,b,c,true)local j=false if i.parent~=""then j=f and s[5](a)local k=d~="discarded"and d or(i.policy=="fp"and"failed"or"removed")s[64](a,i.parent,i.child,k,i.policy,e,h)end if#i.far>0 then s[65](a,h)end return{links=i,open=j,failure=d=="discarded"and e or""}end else if k<=42 then
f=function(a,b,c)if c==false then return""end local d=s.call("HGET",a.."job:"..b,"alias")return d==false and""or d end else
f=function(a,b,c,d)local e="{\"event\":\""..b.."\",\"job\":"..s[66](c)local f=#d for g=0,f-1,2 do e=e..s[67](d[g+1],d[g+2])end s[68](a,b,c,d,#e)s.call("PUBLISH",a.."events",e.."}")end end end end end else if k<=49 then if k<=46 then if k<=44 then
f=function(a,b)if b==false then s.call("ZCARD",a.."pending")else s[13](a,{b},1)end end else if k<=45 then
f=function(a,b,c)local d=a.."job:"..b s.call("HSET",d,"state","pending")if c[4]~=false then s.call("HDEL",d,"owner")end local e=c[2]if e==false then s[69](a,b,e,c[3])elseif c[1]~="awaiting_children"or not s[70](a,b,e)then s[71](a,b,e,c[3])end end else
f=function(a,b)return a.."g:"..b..":hold"end end end else if k<=47 then
f=function(a)return s.call("ZRANGEBYSCORE",a,0,0,"LIMIT",0,1)end else if k<=48 then
f=function(a,b)local c=s[46](a,b)s.call("ZREM",a.."gheld",b)s[72](c,s.call("ZRANGE",c,0,-1))end else
f=function(a,b)if s.call("ZCARD",s[27](a,b))==0 or not s[73](a,b)then return end s.call("LREM",a.."ring",0,b)s.call("RPUSH",a.."ring",b)end end end end else if k<=52 then if k<=50 then
f=function(a)local b=s.call if s[74](a.."rest")=="zset"and s[75](a,"")>s[26]()then return true end local c=s[76](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[74](a.."active")=="zset"and b("ZCARD",a.."active")>=c end else if k<=51 then
f=function(a,b)return a==false or a==b end else
f=function(a)return s[74](a.."gindex:depths")=="zset"and s[74](a.."gindex:names")=="zset"end end end else if k<=53 then
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[77](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[77](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end else if k<=54 then
f=function(a)return a~=false and s[78](a,0)=="-"end else
f=function(a,b,c,d)local e=a==false and b or string.sub(a,1,2)if e=="wt"and(string.find(d,"a required child was ",nil,true)or 0)-1==0 then return"id"end return c and e~="rm"and"id"or e end end end end end end else if k<=67 then if k<=61 then if k<=58 then if k<=56 then
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=e("HMGET",f,"state","group","dedup","wait","parent")local h=s[14](a,b,g[2+1],false)local i=g[1+1]s[79](a,b)if i~=false and s[34](a,b,i)then s[9](a,s[5](a))end e("HDEL",f,"expires")e("HSET",f,"failed_child",c)e("ZADD",a.."ttl",s[26](),b)s[80](a,b,d,s[81](),s[17](g[3+1],0))local j=g[4+1]if j~=false then s[82](a,s[63](a,b,j,false),d)end s[24](a,h)return j~=false end else if k<=57 then
f=function(a,b,c,d,e)local f=s.call if e=="rm"and d~=false then f("HSET",a..":children",b,"-"..string.sub(d,3))else f("HSET",a..":unsuccessful",b,c)end local g=d~=false or f("EXISTS",a..":children")==0 return s[83](a,g and 1 or 0)==0 or e=="co"end else
f=function(a,b,c,d)s[79](a,b)local e=c[5+1]if e~=false and c[4+1]=="0"and s[12](e,1,9007199254740991)then s[84](a,b,e)return end if c[3+1]~=false then s.call("HDEL",a.."job:"..b,"wait_until")end s.call("HSET",a.."job:"..b,"state","pending")local f=c[1+1]if f==false or not s[70](a,b,f)then s[85](a,b,f,c[2+1])end if d then s[9](a,true)end end end end else if k<=59 then
f=function(a,b,c)s.call("HINCRBY",a.."job:"..b..":steps","version",1)s[86](a,b,c)end else if k<=60 then
f=function(a,b,c,d,e)local f="\0fail\0"..b[c+1].."\0"..b[c+2].."\0"..b[c+3]s.call("RPUSH",a.."flow:outbox",f.."\0"..d.."\0"..e)end else
f=function(a,b)local c=s.call("ZRANGE",a.."schedule",0,0)if#c>0 and c[1]==b then s[25](a.."wake")end end end end end else if k<=64 then if k<=62 then
f=function()return{outbox=false,decided={nil,nil,nil,nil},read={nil,nil,nil,nil}}end else if k<=63 then
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=s[87](a)local h=e("HMGET",f,"parent_queue","parent_policy","parent_as")local i=e("HGETALL",f..":parents")local j={nil,nil,nil,nil}local k=h[3]==false and b or h[3]local l=s[88](h[2])local m=(h[1]==false or h[1]=="")and g or h[1]local n=d and m==g if s[89](c)and c~=b and not n then j[1]=m j[2]=c j[3]=k j[4]=l end local o=#i for p=0,o-1,2 do local q=i[p+1]local r=i[p+2]local t=#j j[t+1]=#r>3 and string.sub(r,4)or g j[t+2]=string.sub(q,1,14)j[t+3]=#q>14 and string.sub(q,16)or b j[t+4]=s[88](string.sub(r,1,2))end return{parent=n and s[89](c)and c~=b and c or"",child=k,policy=l,far=j}end else
f=function(a,b,c,d,e,f,g)local h=s.call local i=a.."job:"..b if d~="failed"and g.read["p:"..b]==true then return end g.read["p:"..b]=true local j=h("HMGET",i,"state","group","dedup","wait","parent")if j[0+1]==false then return end local k=h("HGET",i..":children",c)local l=h("HEXISTS",i..":processed",c)==1 local m=h("HEXISTS",i..":unsuccessful",c)==1 local n=h("HEXISTS",i..":failed",c)==1 h("GET",i..":dependencies")if j[0+1]~="awaiting_children"then return end h("ZCARD",a.."awaiting")h("ZCARD",a.."schedule")s[44](a,j[1+1])if d=="done"or l or m or s[54](k)then return end local o=s[55](k,e,d=="removed",f)if o~="fp"and o~="co"then return end if o=="fp"and not n and g.decided["p:"..b]~=true then s[90](a,b,j,f,g)end g.decided["p:"..b]=true end end end else if k<=65 then
f=function(a,b)if b.outbox then return end b.outbox=true if s.call("LLEN",a.."flow:outbox")==0 then s.call("PUBLISH",a.."control","f")end end else if k<=66 then
f=function(a)local b,c=string.find(a,"^[a-~#-[ !_]*")if c==#a then return'"'..a..'"'end b,c=string.find(a,"^[ -~]*")if c==#a then return'"'..string.gsub(a,'["\\]',"\\%0")..'"'end return'"'..s[91](string.find(a,"[\128-\255]")and s[92](a)or a)..'"'end else
f=function(a,b)if b==""then return""end local c=#b>1024 and a~="result"return",\""..a.."\":"..s[66](c and string.sub(b,1,1024)or b)end end end end end else if k<=73 then if k<=70 then if k<=68 then
f=function(a,b,c,d,e)local f=s.call("HMGET",a.."meta","events_bytes","events_ms")local g=f[1]if g==false or not s[12](g,65536,9007199254740991)then return end local h=a.."stream:events"local i=f[2]local j=s[26]()local k=i~=false and s[12](i,1,j)and j-tonumber(i)or 0 local l=s[93](k).."-0"local m=b=="added"or b=="deduplicated"if not m then s.call("XTRIM",h,"MINID","=",l)end local n=s.call("XREVRANGE",h,"+","-","COUNT",1)local o=#n==0 and 0 or s[94](n[1][2])local p=o+e+64 local q={"sum",s[93](p),"event",b}if c~=""then q[5]="job"q[6]=c end local r=#d for t=0,r-1,2 do local u=d[t+2]if u~=""then q[#q+1]=d[t+1]q[#q+1]=#u>1024 and d[t+1]~="result"and string.sub(u,1,1024)or u end end s.call("XADD",h,"*",unpack(q))if m then s.call("XTRIM",h,"MINID","=",l)end if math.floor(o/8192)~=math.floor(p/8192)then s[95](h,p,tonumber(g)-32768)end end else if k<=69 then
f=function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","deferred","awaited_by")local f=s[96](s[97](a,c),e[1]=="0",e[2]~=false)local g=e[3]~=false and e[3]~="1"s[98](a,b,c,s[99](d),f==0 and g and 3 or f)local h=e[4]if c~=false and h~=false then s[100](a,b,c,h)end end else
f=function(a,b,c)if not s[34](a,b,c)then return false end s[101](a,b,c)return true end end end else if k<=71 then
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=e("HMGET",f,"held","due","steps")if g[1+1]~=false then e("HDEL",f,"due")end if g[0+1]==false then if g[2+1]==false or not s[70](a,b,c)then s[69](a,b,c,d)end return end s[102](a,b,c)s[20](a,c)end else if k<=72 then
f=function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end else
f=function(a,b)return s[29](a,b)and not s[30](a,b)end end end end else if k<=76 then if k<=74 then
f=function(a)return redis.call("TYPE",a).ok end else if k<=75 then
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end else
f=function(a,b,c)return a~=false and s[12](a,0,b)and tonumber(a)or c end end end else if k<=77 then
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[12](c,0,9007199254740991)and tonumber(c)or 0 end else if k<=78 then
f=function(a,b)return string.sub(a,b+1,b+1)end else
f=function(a,b)s.call("ZREM",a.."awaiting",b)s.call("ZREM",a.."schedule",b)end end end end end end end else if k<=103 then if k<=91 then if k<=85 then if k<=82 then if k<=80 then
f=function(a,b,c,d,e)local f=s.call local g=a.."job:"..b if d.deadCount==0 then local h=s[15](a,f("HGET",g,"attempts"))s[21](g)s[22](a,{b},{h})else f("HSET",g,"state","dead","last_error",c,"finished_at",s[26]())s[103](a,"dead",b,d.deadMs)end s[104](a,"failed",1)if e>0 then s[105](a,b,"k"..c,e)end end else if k<=81 then
f=function()return{doneCount=-1,doneMs=0,deadCount=9007199254740991,deadMs=0,resultMs=0,audience=0,wakes=true}end else
f=function(a,b,c)local d=b.far local e=#d for f=0,e-1,4 do s[60](a,d,f,d[f+4],c)end end end end else if k<=83 then
f=function(a,b)local c=s[106](a)if c==false or b==0 then return-1 end local d=math.max(0,s[107](c)-b)s.call("SET",a..":dependencies",d)return d end else if k<=84 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"state","scheduled")s.call("ZADD",a.."schedule",s[108](tonumber(c)),b)s[61](a,b)end else
f=function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","awaited_by")local f=s[96](s[97](a,c),e[1]=="0",e[2]~=false)local g=e[3]s[98](a,b,c,s[99](d),f)if c~=false and g~=false then s[100](a,b,c,g)end end end end end else if k<=88 then if k<=86 then
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","attempts","steps")if d[0+1]=="scheduled"and s[109](d[2+1],d[1+1])then s[33](a,b,c)end end else if k<=87 then
f=function(a)return string.sub(a,6,-3)end else
f=function(a)return a=="id"and"id"or"fp"end end end else if k<=89 then
f=function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end local b="AzL8n0Y58m7"for c=1,11 do local d,e=string.byte(a,c+3),string.byte(b,c)if d~=e then return d<e end end return true end else if k<=90 then
f=function(a,b,c,d,e)local f=s.call f("ZCARD",a.."dead")f("ZCARD",a.."ttl")s[110](a,"failed")s[14](a,b,c[2+1],false)if c[4+1]~=false then f("HLEN",a.."job:"..b..":parents")s[65](a,e)end if s[17](c[3+1],0)>0 then s[18](a,b)end if s[3](a)>0 then s[32](a,"dead",b,c[2+1],{"error",d})end end else
f=function(a)local b={["\8"]="\\b",["\9"]="\\t",["\10"]="\\n",["\12"]="\\f",["\13"]="\\r",['"']='\\"',["\\"]="\\\\"}local c=string.gsub(a,'[%z\1-\31"\\]',function(d)return b[d]or string.format("\\u%04x",string.byte(d))end)return c end end end end end else if k<=97 then if k<=94 then if k<=92 then
f=function(a)local b,c,d={},1,#a while c<=d do local e=string.byte(a,c)local f,g,h=s[111](e)local i=c local j=e<128 if f then while i-c<f do local k=string.byte(a,i+1)if not k or k<g or k>h then break end g,h=128,191 i=i+1 end j=i-c==f end b[#b+1]=j and string.sub(a,c,i)or"\239\191\189"c=i+1 end return table.concat(b)end else if k<=93 then
f=function(a)return string.format("%.0f",a)end else
f=function(a)return a[1]=="sum"and s[12](a[2],0,9007199254740991)and tonumber(a[2])or 0 end end end else if k<=95 then
f=function(a,b,c)local d=s.call("XRANGE",a,"-","+","COUNT",200)local e=#d local f=""for g=0,e-1 do local h=d[g+1]f=h[1]if b-s[94](h[2])<=c then break end end if f~=""then s.call("XTRIM",a,"MINID","=",f)end end else if k<=96 then
f=function(a,b,c)if b and(c or a=="lifo")then return 1 end return a==""and 0 or 2 end else
f=function(a,b)if b~=false and s[74](a.."gordered")=="set"and s[112](a,b)then return"fifo"end local c if s[74](a.."meta")=="hash"then c=s.call("HGET",a.."meta","order")else c=false end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end end end end else if k<=100 then if k<=98 then
f=function(a,b,c,d,e)if e~=0 then s[113](a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[114](a,c,b,d)end end else if k<=99 then
f=function(a)return a==false and 0 or tonumber(a)end else
f=function(a,b,c,d)local e=s.call local f=s[46](a,c)if e("ZCARD",f)==0 then return end if#d==14 and not s[115](a,d)then return end local g=1+s[99](e("HGET",a.."job:"..b,"priority"))if e("ZADD",f,g,b)==1 then s[49](a,c)end end end end else if k<=101 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[114](a,c,b,(-1))end else if k<=102 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[114](a,c,b,(-1))end else
f=function(a,b,c,d)local e=s[26]()s.call("ZADD",a..b,e,c)if d>0 then s.call("ZADD",a.."expiry",math.min(e+d,9007199254740991),c)end end end end end end end else if k<=115 then if k<=109 then if k<=106 then if k<=104 then
f=function(a,b,c)local d=s.call local e=a.."metrics:"..b..":minutes"local f=math.floor(s[26]()/60000)d("HINCRBY",a.."metrics:"..b,"count",c)if d("HINCRBY",e,f,c)==c then s[116](e,f)end end else if k<=105 then
f=function(a,b,c,d)s.call("SET",a.."job:"..b..":result",c,"PXAT",d)end else
f=function(a)local b=s.call("GET",a..":dependencies")if b==false then s.call("SET",a..":dependencies",0)end return b end end end else if k<=107 then
f=function(a)return a~=false and s[12](a,0,9007199254740991)and tonumber(a)or 0 end else if k<=108 then
f=function(a)return math.min(s[26]()+a,9007199254740991)end else
f=function(a,b)return a~=false and a==b end end end end else if k<=112 then if k<=110 then
f=function(a,b)s.call("HGET",a.."metrics:"..b,"count")s.call("HLEN",a.."metrics:"..b..":minutes")end else if k<=111 then
f=function(a)if a>=194 and a<=223 then return 1,128,191 end if a==224 then return 2,160,191 end if a==237 then return 2,128,159 end if a>=225 and a<=239 then return 2,128,191 end if a==240 then return 3,144,191 end if a>=241 and a<=243 then return 3,128,191 end if a==244 then return 3,128,143 end return nil end else
f=function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end end end else if k<=113 then
f=function(a,b,c,d,e)local f=s[117](s[118](a,c),d)local g=c~=false and s.call("ZCARD",f.key)==0 if e==1 then s[119](f,b)elseif e==2 then s[120](f,b)else for h,i in ipairs(b)do s[121](f,i)end end if c~=false then s[37](a,c)end if c~=false and g and s[73](a,c)then s.call("RPUSH",a.."ring",c)end end else if k<=114 then
f=function(a,b,c,d)local e=s.call local f=s[27](a,b)local g=e("ZADD",f,d,c)s[37](a,b)if g==1 and e("ZCARD",f)==1 and s[73](a,b)then e("RPUSH",a.."ring",b)end end else
f=function(a,b)local c=a.."job:"..b local d=s.call("HGET",c,"state")return d=="awaiting_children"or d=="scheduled"and s[122](c,s.call("HGET",c,"attempts"))end end end end end else if k<=121 then if k<=118 then if k<=116 then
f=function(a,b)local c=s.call if c("HLEN",a)<=240 then return end for d,e in ipairs(c("HKEYS",a))do if not s[12](e,0,9007199254740991)or tonumber(e)<=b-240 then c("HDEL",a,e)end end end else if k<=117 then
f=function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{key=a,priority=b,steps=c,exponent=d,edge=c/2-1}end else
f=function(a,b)return b==false and a.."pending"or s[27](a,b)end end end else if k<=119 then
f=function(a,b)s[123](a,b,s[124](a,-a.edge,-1,-(a.steps/4))-1,-1)end else if k<=120 then
f=function(a,b)s[123](a,b,0,0)if s[125](a,b)then return end local c=s[124](a,a.edge,0,0)if c>0 or not s[126](a,b)then s[123](a,b,c+1,1)end end else
f=function(a,b)s[123](a,{b},s[124](a,a.edge,0,-1)+1,0)end end end end else if k<=124 then if k<=122 then
f=function(a,b)return s[109](s.call("HGET",a,"steps"),b)end else if k<=123 then
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[127](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[127](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a.key,unpack(e))e={nil,nil,nil,nil}end end end else
f=function(a,b,c,d)local e=s[127](a,b)local f=s[127](a,c)local g=b<c and s.call("ZRANGE",a.key,e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a.key,e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")return#g==0 and d or s[128](g[2],a.steps)-a.priority*a.steps end end end else if k<=126 then if k<=125 then
f=function(a,b)local c=#b local d=s[127](a,a.edge)local e=s.call("ZRANGE",a.key,d,a.priority,"BYSCORE","REV","LIMIT",0,c)for f=0,c-1 do if e[f+1]~=b[c-1-f+1]then return false end end return true end else
f=function(a,b)local c=128+#b local d=s.call("ZRANGE",a.key,a.priority,a.priority,"BYSCORE","LIMIT",0,c+1)local e=s[124](a,-1,-a.edge,-(a.steps/4))if#d>c or e+#d>=0 then return false end local f={nil,nil,nil,nil}for g,h in ipairs(b)do f["#"..h]=true end local i={nil,nil,nil,nil}for g,h in ipairs(d)do if f["#"..h]~=true then i[#i+1]=h end end for g,h in ipairs(b)do i[#i+1]=h end s[123](a,i,e+1,1)return true end end else if k<=127 then
f=function(a,b)if b==0 then return s[93](a.priority)end local c=a.priority*a.steps+math.max(-a.edge,math.min(a.edge,b))return c<0 and"-"..s[93](-c)..a.exponent or s[93](c)..a.exponent end else
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end end end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
