--!df flags=allow-undeclared-keys
-- EMQ.OBLITERATE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=a[2]if s[3](d)then return redis.error_reply("EMQSTATE not paused")end if b[1]==""and s.call("ZCARD",d.."active")>0 then return redis.error_reply("EMQSTATE active jobs present")end local e=#b>2 and"a required child was removed"or""local f=(b[2]+0)for g,h in ipairs({"active","pending","schedule","awaiting","dead","completed"})do f=f-s[4](d,d..h,f,e)end s.call("UNLINK",d.."gindex:depths",d.."gindex:names")f=s[5](d,f,e)for g,i in ipairs(({"paused","glimit","gweight","gactive","rate"}))do f=s[6](d,i,f,e)end return f>0 and 0 or 1 end,
function(a,b)if#a~=2 then return"ERR EMQ.OBLITERATE takes 2 keys"end if#b<2 or#b>3 then return"ERR wrong number of arguments for 'EMQ.OBLITERATE' command"end if b[1]~=""and b[1]~="force"then return"ERR EMQ.OBLITERATE bad argument force"end if not s[7](b[2],1,1000)then return"ERR EMQ.OBLITERATE bad argument budget"end if#b>2 and b[3]~="fail"then return"ERR EMQ.OBLITERATE bad argument parents"end local c=a[2]if not s[8](c)or a[1]~=c.."meta"then return"ERR EMQ.OBLITERATE keys do not match the wire-4 layout"end return""end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a,b,c,d)if c<=0 then return 0 end local e=s.call("ZRANGE",b,0,c-1)local f={nil,nil,nil,nil}local g=s[9](a,e,d)for h,i in ipairs(e)do s[10](f,a.."job:"..i)end s[11]("UNLINK",f)s[12](b,e)for h,j in ipairs(g)do s[13](a,j)end return#e end,
function(a,b,c)local d=s.call local e=a.."ring"local f=b while f>0 do local g=d("LINDEX",e,0)if g==false then return f end local h=s[14](a,g)f=f-(s[4](a,h,f,c)+1)if d("EXISTS",h)==0 then d("LPOP",e)end end return f end,
function(a,b,c,d)local e=s.call local f=a..b local g=c local h="0"while g>0 do local i=s[15](a,b,h)local j=#i.lanes do local k=0 while k<j and g>0 do local l=s[14](a,i.lanes[k+1])g=g-(s[4](a,l,g,d)+1)if e("EXISTS",l)==0 then if b=="paused"then e("SREM",f,i.entries[k+1])else e("HDEL",f,i.entries[k+1])end end k=k+1 end end h=i.cursor if h=="0"then return g end end return g end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a,b,c)local d={nil,nil,nil,nil}local e=s[16]()for f,g in ipairs(b)do local h=a.."job:"..g local i=s[17](h)=="hash"and s.call("HMGET",h,"state","parent")or({false,false})local j=i[1]local k=i[2]if k~=false and j~="dead"and j~="completed"then local l=s[20](a,g,k,c,e)if l~=false then d[#d+1]=l end end end return d end,
function(a,b)local c=#a a[c+1]=b a[c+2]=b..":logs"a[c+3]=b..":lock"a[c+4]=b..":result"a[c+5]=b..":dependencies"a[c+6]=b..":processed"a[c+7]=b..":failed"a[c+8]=b..":unsuccessful"a[c+9]=b..":parents"a[c+10]=b..":children"end,
function(a,b)local c=#b if c>0 and c<=400 then return s.call(a,unpack(b))end local d={nil,nil,nil,nil}local e=0 for f=0,c-1 do d[#d+1]=b[f+1]if#d>=400 or f==c-1 then e=e+s.call(a,unpack(d))d={nil,nil,nil,nil}end end return e end,
function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end,
function(a,b)if b==false then return end local c=b.links local d=b.failure==""or c.policy~="fp"local e=d and"removed"or b.failure if c.parent~=""then s[21](a,c.parent,c.child,e,c.policy,d,b.open)end s[22](a,c,b.failure)end,
function(a,b)return a.."g:"..b..":pending"end,
function(a,b,c)local d=s.call local e=a..b local f=b=="paused"local g=f and d("SSCAN",e,c,"COUNT",100)or d("HSCAN",e,c,"COUNT",100)local h=g[2]local i=#h local j=f and 1 or 2 local k={nil,nil,nil,nil}local l={nil,nil,nil,nil}for m=0,i-1,j do local n=b=="rate"and s[18](h[m+1])or h[m+1]if n~=""then k[#k+1]=n l[#l+1]=h[m+1]end end return{cursor=g[1],lanes=k,entries=l}end,
function()return{outbox=false,decided={nil,nil,nil,nil},read={nil,nil,nil,nil}}end,
function(a)return redis.call("TYPE",a).ok end,
function(a)return s[19](a,0)=="m"and string.sub(a,2)or""end,
function(a,b)return string.sub(a,b+1,b+1)end}
setmetatable(s,{__index=function(_,k)local f if k<=65 then if k<=42 then if k<=30 then if k<=24 then if k<=21 then if k<=20 then
f=function(a,b,c,d,e)local f=s[23](a,b,c,true)local g=s[24](a)local h={nil,nil,nil,nil}local i=#f.far for j=0,i-1,4 do local k=#h if f.far[j+1]~=g then for l=0,4-1 do h[k+l+1]=f.far[j+l+1]end end end if#h==0 then return false end s[25](a,e)return{links={parent="",child=f.child,policy=f.policy,far=h},open=false,failure=d}end else
f=function(a,b,c,d,e,f,g)local h=s.call local i=a.."job:"..b local j=h("HMGET",i,unpack(({"state","group","priority","wait_until","attempts","delay","steps"})))local k=j[0+1]if k==false or h("HEXISTS",i..":processed",c)==1 then return 0 end if h("HEXISTS",i..":unsuccessful",c)==1 then return 0 end local l=h("HGET",i..":children",c)if s[26](l)then return 0 end local m=s[27](l,e,f,d)if m=="wt"then return 0 end if m=="fp"then if h("HEXISTS",i..":failed",c)==1 then return 0 end h("HDEL",i..":processed",c)h("HSET",i..":failed",c,d)if h("EXISTS",i..":dependencies")==0 then h("SET",i..":dependencies",0)end if k=="awaiting_children"and s[28](a,b,c,d)then return 2 end return 1 end h("HDEL",i..":failed",c)local n=s[29](i,c,d,l,m)local o=k=="awaiting_children"local p=k=="active"or o and j[4+1]~="0"if m=="co"and p then h("HSET",i,"eager","1")end if n and o then s[30](a,b,j,g)end if j[6+1]~=false then s[31](a,b,g)end return 1 end end else if k<=22 then
f=function(a,b,c)local d=b.far local e=#d for f=0,e-1,4 do if c~=""and d[f+4]=="fp"then s[32](a,d,f,"fp",c)else s[32](a,d,f,"id","removed")end end end else if k<=23 then
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=s[24](a)local h=e("HMGET",f,"parent_queue","parent_policy","parent_as")local i=e("HGETALL",f..":parents")local j={nil,nil,nil,nil}local k=h[3]==false and b or h[3]local l=s[33](h[2])local m=(h[1]==false or h[1]=="")and g or h[1]local n=d and m==g if s[34](c)and c~=b and not n then j[1]=m j[2]=c j[3]=k j[4]=l end local o=#i for p=0,o-1,2 do local q=i[p+1]local r=i[p+2]local t=#j j[t+1]=#r>3 and string.sub(r,4)or g j[t+2]=string.sub(q,1,14)j[t+3]=#q>14 and string.sub(q,16)or b j[t+4]=s[33](string.sub(r,1,2))end return{parent=n and s[34](c)and c~=b and c or"",child=k,policy=l,far=j}end else
f=function(a)return string.sub(a,6,-3)end end end end else if k<=27 then if k<=25 then
f=function(a,b)if b.outbox then return end b.outbox=true if s.call("LLEN",a.."flow:outbox")==0 then s.call("PUBLISH",a.."control","f")end end else if k<=26 then
f=function(a)return a~=false and s[19](a,0)=="-"end else
f=function(a,b,c,d)local e=a==false and b or string.sub(a,1,2)if e=="wt"and(string.find(d,"a required child was ",nil,true)or 0)-1==0 then return"id"end return c and e~="rm"and"id"or e end end end else if k<=28 then
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=e("HMGET",f,"state","group","dedup","wait","parent")local h=s[35](a,b,g[2+1],false)local i=g[1+1]s[36](a,b)if i~=false and s[37](a,b,i)then s[38](a,s[3](a))end e("HDEL",f,"expires")e("HSET",f,"failed_child",c)e("ZADD",a.."ttl",s[39](),b)s[40](a,b,d,s[41](),s[42](g[3+1],0))local j=g[4+1]if j~=false then s[43](a,s[23](a,b,j,false),d)end s[44](a,h)return j~=false end else if k<=29 then
f=function(a,b,c,d,e)local f=s.call if e=="rm"and d~=false then f("HSET",a..":children",b,"-"..string.sub(d,3))else f("HSET",a..":unsuccessful",b,c)end local g=d~=false or f("EXISTS",a..":children")==0 return s[45](a,g and 1 or 0)==0 or e=="co"end else
f=function(a,b,c,d)s[36](a,b)local e=c[5+1]if e~=false and c[4+1]=="0"and s[7](e,1,9007199254740991)then s[46](a,b,e)return end if c[3+1]~=false then s.call("HDEL",a.."job:"..b,"wait_until")end s.call("HSET",a.."job:"..b,"state","pending")local f=c[1+1]if f==false or not s[47](a,b,f)then s[48](a,b,f,c[2+1])end if d then s[38](a,true)end end end end end end else if k<=36 then if k<=33 then if k<=31 then
f=function(a,b,c)s.call("HINCRBY",a.."job:"..b..":steps","version",1)s[49](a,b,c)end else if k<=32 then
f=function(a,b,c,d,e)local f="\0fail\0"..b[c+1].."\0"..b[c+2].."\0"..b[c+3]s.call("RPUSH",a.."flow:outbox",f.."\0"..d.."\0"..e)end else
f=function(a)return a=="id"and"id"or"fp"end end end else if k<=34 then
f=function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end local b="AzL8n0Y58m7"for c=1,11 do local d,e=string.byte(a,c+3),string.byte(b,c)if d~=e then return d<e end end return true end else if k<=35 then
f=function(a,b,c,d)local e if c==false then e=false else e=s[50](a,b,c,d)end return e end else
f=function(a,b)s.call("ZREM",a.."awaiting",b)s.call("ZREM",a.."schedule",b)end end end end else if k<=39 then if k<=37 then
f=function(a,b,c)local d=s[51](a,c)if s.call("ZSCORE",d,b)~="0"then return false end s.call("ZREM",d,b)if#s[52](d)==0 then s[53](a,c)end s[54](a,c)return true end else if k<=38 then
f=function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[55](a)then return end s[56](d)end else
f=function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end end end else if k<=40 then
f=function(a,b,c,d,e)local f=s.call local g=a.."job:"..b if d.deadCount==0 then local h=s[57](a,f("HGET",g,"attempts"))s[58](g)s[59](a,{b},{h})else f("HSET",g,"state","dead","last_error",c,"finished_at",s[39]())s[60](a,"dead",b,d.deadMs)end s[61](a,"failed",1)if e>0 then s[62](a,b,"k"..c,e)end end else if k<=41 then
f=function()return{doneCount=-1,doneMs=0,deadCount=9007199254740991,deadMs=0,resultMs=0,audience=0,wakes=true}end else
f=function(a,b)local c=s[39]()local d=b>0 and math.min(c+b,9007199254740991)or 0 if a==false or not s[7](a,0,9007199254740991)then return d end local e=tonumber(a)return e>c and math.max(e,d)or d end end end end end end else if k<=53 then if k<=47 then if k<=44 then if k<=43 then
f=function(a,b,c)local d=b.far local e=#d for f=0,e-1,4 do s[32](a,d,f,d[f+4],c)end end else
f=function(a,b)if b==false then return end if#b.keys>0 then s.call("DEL",unpack(b.keys))end if b.next~=""then s[63](a,b)end end end else if k<=45 then
f=function(a,b)local c=s[64](a)if c==false or b==0 then return-1 end local d=math.max(0,s[65](c)-b)s.call("SET",a..":dependencies",d)return d end else if k<=46 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"state","scheduled")s.call("ZADD",a.."schedule",s[66](tonumber(c)),b)s[67](a,b)end else
f=function(a,b,c)if not s[37](a,b,c)then return false end s[68](a,b,c)return true end end end end else if k<=50 then if k<=48 then
f=function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","awaited_by")local f=s[69](s[70](a,c),e[1]=="0",e[2]~=false)local g=e[3]s[71](a,b,c,s[72](d),f)if c~=false and g~=false then s[73](a,b,c,g)end end else if k<=49 then
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","attempts","steps")if d[0+1]=="scheduled"and s[74](d[2+1],d[1+1])then s[75](a,b,c)end end else
f=function(a,b,c,d)local e=s.call local f=e("HMGET",a.."job:"..b,"alias","next")local g={nil,nil,nil,nil}local h=c==""and""or a.."de:"..c local i if h==""then i=false else i=e("GET",h)end local j=i if j==b then g[1]=h end if not s[76](j,b)then h=""end if d and f[1]~=false and f[1]~=""then local k=a.."de:"..f[1]if e("GET",k)==b then g[#g+1]=k end end local l=f[2]if l==false then return{keys=g,key=h,next="",at=false,alias=""}end local m=e("HMGET",a.."job:"..l,"state","alias","follow_at","dedup")if m[4]~=c then h=""end local n=e("ZSCORE",a.."schedule",l)if m[1]~="scheduled"or n==false or tonumber(n)~=9007199254740991 then return{keys=g,key=h,next="",at=false,alias=""}end local k=""if m[2]~=false and m[2]~=""then k=a.."de:"..m[2]if not s[76](e("GET",k),b)then k=""end end return{keys=g,key=h,next=l,at=m[3],alias=k}end end end else if k<=51 then
f=function(a,b)return a.."g:"..b..":hold"end else if k<=52 then
f=function(a)return s.call("ZRANGEBYSCORE",a,0,0,"LIMIT",0,1)end else
f=function(a,b)local c=s[51](a,b)s.call("ZREM",a.."gheld",b)s[12](c,s.call("ZRANGE",c,0,-1))end end end end end else if k<=59 then if k<=56 then if k<=54 then
f=function(a,b)if s.call("ZCARD",s[14](a,b))==0 or not s[77](a,b)then return end s.call("LREM",a.."ring",0,b)s.call("RPUSH",a.."ring",b)end else if k<=55 then
f=function(a)return s[78](a)end else
f=function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end end end else if k<=57 then
f=function(a,b)if b==false or not s[7](b,1,9007199254740991)then return 0 end s.call("ZCARD",a.."tokens")return math.min(tonumber(b),134217728-1)end else if k<=58 then
f=function(a)local b=s.call("DEL",a,a..":logs",a..":lock",a..":result",a..":dependencies",a..":processed",a..":failed",a..":unsuccessful",a..":children",a..":parents")if b>1 then s[79](a)end end else
f=function(a,b,c)local d=s.call local e=a.."tokens"local f=#b local g=0 for h=0,f-1 do if c[h+1]>0 then d("ZADD",e,math.floor(s[39]()/60000)*134217728+c[h+1],b[h+1])g=g+1 end end if g==0 then return end local i=d("ZCARD",e)-10000 if i>0 then d("ZREMRANGEBYRANK",e,0,i-1)end d("PEXPIRE",e,86400000)end end end end else if k<=62 then if k<=60 then
f=function(a,b,c,d)local e=s[39]()s.call("ZADD",a..b,e,c)if d>0 then s.call("ZADD",a.."expiry",math.min(e+d,9007199254740991),c)end end else if k<=61 then
f=function(a,b,c)local d=s.call local e=a.."metrics:"..b..":minutes"local f=math.floor(s[39]()/60000)d("HINCRBY",a.."metrics:"..b,"count",c)if d("HINCRBY",e,f,c)==c then s[80](e,f)end end else
f=function(a,b,c,d)s.call("SET",a.."job:"..b..":result",c,"PXAT",d)end end end else if k<=63 then
f=function(a,b)local c=s.call local d=b.next local e=s[39]()c("HDEL",a.."job:"..d,"follows","follow_at")if b.key~=""then c("SET",b.key,d)end if b.alias~=""then c("SET",b.alias,d)end c("ZADD",a.."schedule",b.at==false and e or math.max(e,tonumber(b.at)),d)s[67](a,d)end else if k<=64 then
f=function(a)local b=s.call("GET",a..":dependencies")if b==false then s.call("SET",a..":dependencies",0)end return b end else
f=function(a)return a~=false and s[7](a,0,9007199254740991)and tonumber(a)or 0 end end end end end end end else if k<=88 then if k<=76 then if k<=70 then if k<=67 then if k<=66 then
f=function(a)return math.min(s[39]()+a,9007199254740991)end else
f=function(a,b)local c=s.call("ZRANGE",a.."schedule",0,0)if#c>0 and c[1]==b then s[56](a.."wake")end end end else if k<=68 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[81](a,c,b,(-1))end else if k<=69 then
f=function(a,b,c)if b and(c or a=="lifo")then return 1 end return a==""and 0 or 2 end else
f=function(a,b)if b~=false and s[17](a.."gordered")=="set"and s[82](a,b)then return"fifo"end local c if s[17](a.."meta")=="hash"then c=s.call("HGET",a.."meta","order")else c=false end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end end end end else if k<=73 then if k<=71 then
f=function(a,b,c,d,e)if e~=0 then s[83](a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[81](a,c,b,d)end end else if k<=72 then
f=function(a)return a==false and 0 or tonumber(a)end else
f=function(a,b,c,d)local e=s.call local f=s[51](a,c)if e("ZCARD",f)==0 then return end if#d==14 and not s[84](a,d)then return end local g=1+s[72](e("HGET",a.."job:"..b,"priority"))if e("ZADD",f,g,b)==1 then s[54](a,c)end end end end else if k<=74 then
f=function(a,b)return a~=false and a==b end else if k<=75 then
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","group","priority","owner")s[85](a,d[1+1])s.call("ZREM",a.."schedule",b)if d[0+1]=="awaiting_children"then s.call("ZREM",a.."awaiting",b)end s[86](a,b,d)s[38](a,c)end else
f=function(a,b)return a==false or a==b end end end end end else if k<=82 then if k<=79 then if k<=77 then
f=function(a,b)return s[87](a,b)and not s[88](a,b)end else if k<=78 then
f=function(a)local b=s.call if s[17](a.."rest")=="zset"and s[89](a,"")>s[39]()then return true end local c=s[90](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[17](a.."active")=="zset"and b("ZCARD",a.."active")>=c end else
f=function(a)s.call("DEL",a..":steps",a..":sent")end end end else if k<=80 then
f=function(a,b)local c=s.call if c("HLEN",a)<=240 then return end for d,e in ipairs(c("HKEYS",a))do if not s[7](e,0,9007199254740991)or tonumber(e)<=b-240 then c("HDEL",a,e)end end end else if k<=81 then
f=function(a,b,c,d)local e=s.call local f=s[14](a,b)local g=e("ZADD",f,d,c)s[91](a,b)if g==1 and e("ZCARD",f)==1 and s[77](a,b)then e("RPUSH",a.."ring",b)end end else
f=function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end end end end else if k<=85 then if k<=83 then
f=function(a,b,c,d,e)local f=s[92](s[93](a,c),d)local g=c~=false and s.call("ZCARD",f.key)==0 if e==1 then s[94](f,b)elseif e==2 then s[95](f,b)else for h,i in ipairs(b)do s[96](f,i)end end if c~=false then s[91](a,c)end if c~=false and g and s[77](a,c)then s.call("RPUSH",a.."ring",c)end end else if k<=84 then
f=function(a,b)local c=a.."job:"..b local d=s.call("HGET",c,"state")return d=="awaiting_children"or d=="scheduled"and s[97](c,s.call("HGET",c,"attempts"))end else
f=function(a,b)if b==false then s.call("ZCARD",a.."pending")else s[98](a,{b},1)end end end end else if k<=86 then
f=function(a,b,c)local d=a.."job:"..b s.call("HSET",d,"state","pending")if c[4]~=false then s.call("HDEL",d,"owner")end local e=c[2]if e==false then s[99](a,b,e,c[3])elseif c[1]~="awaiting_children"or not s[47](a,b,e)then s[100](a,b,e,c[3])end end else if k<=87 then
f=function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end else
f=function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end end end end end end else if k<=100 then if k<=94 then if k<=91 then if k<=89 then
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end else if k<=90 then
f=function(a,b,c)return a~=false and s[7](a,0,b)and tonumber(a)or c end else
f=function(a,b)if s[101](a)then s[102](a,b)end end end end else if k<=92 then
f=function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{key=a,priority=b,steps=c,exponent=d,edge=c/2-1}end else if k<=93 then
f=function(a,b)return b==false and a.."pending"or s[14](a,b)end else
f=function(a,b)s[103](a,b,s[104](a,-a.edge,-1,-(a.steps/4))-1,-1)end end end end else if k<=97 then if k<=95 then
f=function(a,b)s[103](a,b,0,0)if s[105](a,b)then return end local c=s[104](a,a.edge,0,0)if c>0 or not s[106](a,b)then s[103](a,b,c+1,1)end end else if k<=96 then
f=function(a,b)s[103](a,{b},s[104](a,a.edge,0,-1)+1,0)end else
f=function(a,b)return s[74](s.call("HGET",a,"steps"),b)end end end else if k<=98 then
f=function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[14](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end else if k<=99 then
f=function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","deferred","awaited_by")local f=s[69](s[70](a,c),e[1]=="0",e[2]~=false)local g=e[3]~=false and e[3]~="1"s[71](a,b,c,s[72](d),f==0 and g and 3 or f)local h=e[4]if c~=false and h~=false then s[73](a,b,c,h)end end else
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=e("HMGET",f,"held","due","steps")if g[1+1]~=false then e("HDEL",f,"due")end if g[0+1]==false then if g[2+1]==false or not s[47](a,b,c)then s[99](a,b,c,d)end return end s[107](a,b,c)s[108](a,c)end end end end end else if k<=106 then if k<=103 then if k<=101 then
f=function(a)return s[17](a.."gindex:depths")=="zset"and s[17](a.."gindex:names")=="zset"end else if k<=102 then
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[109](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[109](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end else
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[110](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[110](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a.key,unpack(e))e={nil,nil,nil,nil}end end end end end else if k<=104 then
f=function(a,b,c,d)local e=s[110](a,b)local f=s[110](a,c)local g=b<c and s.call("ZRANGE",a.key,e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a.key,e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")return#g==0 and d or s[111](g[2],a.steps)-a.priority*a.steps end else if k<=105 then
f=function(a,b)local c=#b local d=s[110](a,a.edge)local e=s.call("ZRANGE",a.key,d,a.priority,"BYSCORE","REV","LIMIT",0,c)for f=0,c-1 do if e[f+1]~=b[c-1-f+1]then return false end end return true end else
f=function(a,b)local c=128+#b local d=s.call("ZRANGE",a.key,a.priority,a.priority,"BYSCORE","LIMIT",0,c+1)local e=s[104](a,-1,-a.edge,-(a.steps/4))if#d>c or e+#d>=0 then return false end local f={nil,nil,nil,nil}for g,h in ipairs(b)do f["#"..h]=true end local i={nil,nil,nil,nil}for g,h in ipairs(d)do if f["#"..h]~=true then i[#i+1]=h end end for g,h in ipairs(b)do i[#i+1]=h end s[103](a,i,e+1,1)return true end end end end else if k<=109 then if k<=107 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[81](a,c,b,(-1))end else if k<=108 then
f=function(a,b)local c=s.call local d=c("HINCRBY",a.."gactive",b,-1)if d<=0 then c("HDEL",a.."gactive",b)end local e=c("HGET",a.."glimit",b)if e==false then return end local f=tonumber(e)if d>=f or d+1<f then return end if c("ZCARD",s[14](a,b))==0 then return end if c("SISMEMBER",a.."paused",b)==1 or s[88](a,b)then return end c("RPUSH",a.."ring",b)end else
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[7](c,0,9007199254740991)and tonumber(c)or 0 end end end else if k<=110 then
f=function(a,b)if b==0 then return s[112](a.priority)end local c=a.priority*a.steps+math.max(-a.edge,math.min(a.edge,b))return c<0 and"-"..s[112](-c)..a.exponent or s[112](c)..a.exponent end else if k<=111 then
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end else
f=function(a)return string.format("%.0f",a)end end end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
