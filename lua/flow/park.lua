--!df flags=allow-undeclared-keys
-- EMQ.PARK. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=b[1]local f=a[2]local g=a[3]local h=s[3](f)local i=s[4](h,b[2],"EMQSTALE job gone","EMQSTALE park token mismatch")if i~=""then return redis.error_reply(i)end local j=s[5](g)local k=h[3+1]~=false or s[6](g)local l=s[7](f)if#l>0 then local m=s[8](b,3)m.audience=s[9](g)s[10](g,e,h,l[2],m)if m.deadCount>0 then d("HSET",f,"failed_child",l[1])end if k then s[11](g,j)end return"dead"end local n=s[12](d("GET",f..":dependencies"))if d("HDEL",f,"eager")==1 or n==0 then d("HDEL",f,"wait_until")return 0 end s[13](g,e,h,(b[3]+0))if#b>6 then local o=h[3+1]d("HSET",f,"suspended","1")if o~=false then s[14](g,e,o)end end if k then s[11](g,j)end s[15](g,e)return 1 end,
function(a,b)if#a~=3 then return"ERR EMQ.PARK takes 3 keys"end if#b<3 or#b>7 then return"ERR wrong number of arguments for 'EMQ.PARK' command"end if not s[16](b[2],0,9007199254740991)then return"ERR EMQ.PARK bad argument token"end if not s[16](b[3],0,9007199254740991)then return"ERR EMQ.PARK bad argument timeout_ms"end if#b>3 and not s[16](b[4],0,9007199254740991)then return"ERR EMQ.PARK bad argument dead_n"end if#b>4 and not s[16](b[5],0,9007199254740991)then return"ERR EMQ.PARK bad argument dead_ms"end if#b>5 and not s[16](b[6],0,9007199254740991)then return"ERR EMQ.PARK bad argument result_ms"end if#b>6 and b[7]~="hold"then return"ERR EMQ.PARK bad argument lane"end local c=a[3]if not s[17](c)or a[1]~=c.."active"or a[2]~=c.."job:"..b[1]then return"ERR EMQ.PARK keys do not match the wire-4 layout"end return""end,
function(a)local b=s.call("HMGET",a,"attempts","state","owner","group","priority","stalled","deferred","cancel","dedup","wait","parent","reserved","started_at")local c=b[0+1]if b[2+1]==""and c~=false and b[11+1]=="-"..c then b[5+1]=s[18](s[19](b[5+1])+1)b[6+1]=s[18](s[19](b[6+1])-1)b[11+1]=c end return b end,
function(a,b,c,d)local e=a[0+1]if e==false then return c end if b=="0"or e~=b then return d end local f=a[1+1]if f=="active"or f=="pending"and a[2+1]~=false then return""end return"EMQSTATE job is not active"end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a)return s.call("HEXISTS",a.."meta","concurrency")==1 end,
function(a)return s.call("HLEN",a..":failed")==0 and({nil,nil,nil,nil})or s.call("HGETALL",a..":failed")end,
function(a,b)local c=s[20]()c.deadCount=s[21](a,b,9007199254740991)c.deadMs=s[21](a,b+1,0)c.resultMs=s[21](a,b+2,0)return c end,
function(a)return s.call("EXISTS",a.."listeners")==0 and 0 or s[22](a)end,
function(a,b,c,d,e)local f=s[23](a,e,1)if c[3+1]~=false then s[24](a,{c[3+1]},1)end local g=s[25](a,b,c[8+1],e.deadCount==0)local h=s[26](c[9+1],e.resultMs)local i=s[27](a,b,c[10+1],"failed",d,e.wakes,false)if h>0 then s[28](a,b)end if e.audience>0 then s[29](a,b,c,d)s[64](a,"dead",b,c[8+1],{"error",d})end s[30](a,b,c)if e.deadCount~=0 then s[65](a.."job:"..b,c[2+1],d)end s[31](a,b,d,e,h)s[32](a,i,d)s[33](a,"dead",f)s[34](a,g)end,
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[66](a)then return end s[35](d)end,
function(a)return a~=false and s[16](a,0,9007199254740991)and tonumber(a)or 0 end,
function(a,b,c,d)local e=s.call local f=a.."job:"..b e("ZCARD",a.."awaiting")e("ZCARD",a.."schedule")s[36](a,c[3+1])s[30](a,b,c)e("HSET",f,"state","awaiting_children","deferred",s[19](c[6+1])+1)e("ZADD",a.."awaiting",s[37](),b)if d==0 then e("HDEL",f,"wait_until")else e("HSET",f,"wait_until",s[38](d))e("ZADD",a.."schedule",s[38](d),b)end end,
function(a,b,c)if not s[39](a,c)then return end s.call("ZADD",s[40](a,c),0,b)s.call("ZADD",a.."gheld",s[37](),c)end,
function(a,b)local c=s.call("ZRANGE",a.."schedule",0,0)if#c>0 and c[1]==b then s[35](a.."wake")end end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a)return string.format("%.0f",a)end,
function(a)return a==false and 0 or tonumber(a)end,
function()return{doneCount=-1,doneMs=0,deadCount=9007199254740991,deadMs=0,resultMs=0,audience=0,wakes=true}end,
function(a,b,c)return b<#a and a[b+1]~=""and(a[b+1]+0)or c end,
function(a)local b=s.call("GET",a.."listeners")if b==false then return 0 end return s[16](b,1,9007199254740991)and tonumber(b)>s[37]()and 2 or 1 end,
function(a,b,c)s[41](a,"failed")s.call("ZCARD",a.."tokens")return s[42](a,"dead",b.deadCount==0 and 9007199254740991 or b.deadCount,c,0)end,
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[43](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end,
function(a,b,c,d)local e if c==false then e=false else e=s[67](a,b,c,d)end return e end,
function(a,b)local c=s[37]()local d=b>0 and math.min(c+b,9007199254740991)or 0 if a==false or not s[16](a,0,9007199254740991)then return d end local e=tonumber(a)return e>c and math.max(e,d)or d end,
function(a,b,c,d,e,f,g)local h if c==false then h=false else h=s[68](a,b,c,d,e,f,g)end return h end,
function(a,b)s.call("PUBLISH",a.."results",b)end,
function(a,b,c,d)s[64](a,"failed",b,c[8+1],{"attempts",s[44](c[0+1]),"error",d})end,
function(a,b,c)local d=c[3+1]local e=a.."job:"..b s[45](a,b,c)if d==false then s.call("HDEL",e,"owner")else s.call("HDEL",e,"owner","held")end if c[11+1]~=false then s.call("HDEL",e,"reserved","drained")end end,
function(a,b,c,d,e)local f=s.call local g=a.."job:"..b if d.deadCount==0 then local h=s[46](a,f("HGET",g,"attempts"))s[47](g)s[48](a,{b},{h})else f("HSET",g,"state","dead","last_error",c,"finished_at",s[37]())s[49](a,"dead",b,d.deadMs)end s[50](a,"failed",1)if e>0 then s[51](a,b,"k"..c,e)end end,
function(a,b,c)if b==false then return end local d=b.links if d.parent~=""then s[69](a,d.parent,d.child,c,d.policy,false,b.open)end s[70](a,d,c)end,
function(a,b,c)if#c.ids==0 then return end s[52](a..b,c.ids)s[52](a.."expiry",c.ids)local d={nil,nil,nil,nil}for e,f in ipairs(c.ids)do local g=a.."job:"..f d[#d+1]=b=="dead"and s[46](a,s.call("HGET",g,"attempts"))or 0 s[53](g)end s[48](a,c.ids,d)s[54]("DEL",c.aliases)end,
function(a,b)if b==false then return end if#b.keys>0 then s.call("DEL",unpack(b.keys))end if b.next~=""then s[71](a,b)end end,
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end,
function(a,b)if b==false then s.call("ZCARD",a.."pending")else s[24](a,{b},1)end end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a)return math.min(s[37]()+a,9007199254740991)end,
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end,
function(a,b)return a.."g:"..b..":hold"end,
function(a,b)s.call("HGET",a.."metrics:"..b,"count")s.call("HLEN",a.."metrics:"..b..":minutes")end,
function(a,b,c,d,e)local f=s.call local g=a..b local h=f("ZCARD",g)f("ZCARD",a.."expiry")local i=c>=9007199254740991 and 0 or math.min(h+d-c,d+e+10-1,h)if i<=0 then return{ids={nil,nil,nil,nil},aliases={nil,nil,nil,nil}}end local j=f("ZRANGE",g,0,i-1)return{ids=j,aliases=s[55](a,j)}end,
function(a,b)return a.."g:"..b..":pending"end,
function(a)return a==false and""or a end,
function(a,b,c)local d=c[3+1]if c[1+1]=="active"then s.call("ZREM",a.."active",b)if d~=false then s[56](a,d)end else s[57](a,b,c)end end,
function(a,b)if b==false or not s[16](b,1,9007199254740991)then return 0 end s.call("ZCARD",a.."tokens")return math.min(tonumber(b),134217728-1)end,
function(a)local b=s.call("DEL",a,a..":logs",a..":lock",a..":result",a..":dependencies",a..":processed",a..":failed",a..":unsuccessful",a..":children",a..":parents")if b>1 then s[58](a)end end,
function(a,b,c)local d=s.call local e=a.."tokens"local f=#b local g=0 for h=0,f-1 do if c[h+1]>0 then d("ZADD",e,math.floor(s[37]()/60000)*134217728+c[h+1],b[h+1])g=g+1 end end if g==0 then return end local i=d("ZCARD",e)-10000 if i>0 then d("ZREMRANGEBYRANK",e,0,i-1)end d("PEXPIRE",e,86400000)end,
function(a,b,c,d)local e=s[37]()s.call("ZADD",a..b,e,c)if d>0 then s.call("ZADD",a.."expiry",math.min(e+d,9007199254740991),c)end end,
function(a,b,c)local d=s.call local e=a.."metrics:"..b..":minutes"local f=math.floor(s[37]()/60000)d("HINCRBY",a.."metrics:"..b,"count",c)if d("HINCRBY",e,f,c)==c then s[72](e,f)end end,
function(a,b,c,d)s.call("SET",a.."job:"..b..":result",c,"PXAT",d)end,
function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end,
function(a)local b=s.call("DEL",a,a..":logs",a..":lock",a..":dependencies",a..":processed",a..":failed",a..":unsuccessful",a..":children",a..":parents")if b>1 then s[58](a)end end,
function(a,b)local c=#b if c>0 and c<=400 then return s.call(a,unpack(b))end local d={nil,nil,nil,nil}local e=0 for f=0,c-1 do d[#d+1]=b[f+1]if#d>=400 or f==c-1 then e=e+s.call(a,unpack(d))d={nil,nil,nil,nil}end end return e end,
function(a,b)local c=s.call local d={nil,nil,nil,nil}for e,f in ipairs(b)do local g=c("HMGET",a.."job:"..f,"dedup","alias")if g[1]~=false and g[2]~=false then local h=a.."de:"..g[2]if c("GET",h)==f then d[#d+1]=h end end end return d end,
function(a,b)local c=s.call local d=c("HINCRBY",a.."gactive",b,-1)if d<=0 then c("HDEL",a.."gactive",b)end local e=c("HGET",a.."glimit",b)if e==false then return end local f=tonumber(e)if d>=f or d+1<f then return end if c("ZCARD",s[43](a,b))==0 then return end if c("SISMEMBER",a.."paused",b)==1 or s[59](a,b)then return end c("RPUSH",a.."ring",b)end,
function(a,b,c)s[60](a,b,c[3+1])s[61](a.."job:"..b,"stalled",s[19](c[5+1])-1)if c[11+1]~=false then s[61](a.."job:"..b,"deferred",s[19](c[6+1]))end end,
function(a)s.call("DEL",a..":steps",a..":sent")end,
function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end,
function(a,b,c)if c==false then return s.call("ZREM",a.."pending",b)end return s[62](a,c,b)end,
function(a,b,c)if c>0 then s.call("HSET",a,b,c)else s.call("HDEL",a,b)end end,
function(a,b,c)local d=s.call local e=s[43](a,b)local f=d("ZREM",e,c)if f==1 then s[73](a,b)end if f==1 and d("ZCARD",e)==0 and s[63](a,b)then d("LREM",a.."ring",1,b)end return f end,
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end}
setmetatable(s,{__index=function(_,k)local f if k<=105 then if k<=84 then if k<=73 then if k<=68 then if k<=65 then if k<=64 then
f=function(a,b,c,d,e)e[#e+1]="alias"e[#e+1]=s[74](a,c,d)s[75](a,b,c,e)end else
f=function(a,b,c)if b==false then return end local d=s.call("HMGET",a,"attempts","started_at","worker","history_next")local e=d[3]local f=b==""and e~=false and e or b if d[2]==false then return end local g="\"startedAt\":"..s[76](d[2])..",\"finishedAt\":"..s[18](s[37]())local h=c==false and"null"or s[77](string.sub(c,1,4096))local i="{\"attempt\":"..s[76](d[1])..","..g..",\"worker\":"..s[77](f)..",\"error\":"..h.."}"local j=d[4]local k=j~=false and s[16](j,0,10-1)and tonumber(j)or 0 local l=k+1<10 and k+1 or 0 s.call("HSET",a,"worker",f,"history:"..s[18](k),i,"history_next",l)end end else if k<=66 then
f=function(a)return s[78](a)end else if k<=67 then
f=function(a,b,c,d)local e=s.call local f=e("HMGET",a.."job:"..b,"alias","next")local g={nil,nil,nil,nil}local h=c==""and""or a.."de:"..c local i if h==""then i=false else i=e("GET",h)end local j=i if j==b then g[1]=h end if not s[79](j,b)then h=""end if d and f[1]~=false and f[1]~=""then local k=a.."de:"..f[1]if e("GET",k)==b then g[#g+1]=k end end local l=f[2]if l==false then return{keys=g,key=h,next="",at=false,alias=""}end local m=e("HMGET",a.."job:"..l,"state","alias","follow_at","dedup")if m[4]~=c then h=""end local n=e("ZSCORE",a.."schedule",l)if m[1]~="scheduled"or n==false or tonumber(n)~=9007199254740991 then return{keys=g,key=h,next="",at=false,alias=""}end local k=""if m[2]~=false and m[2]~=""then k=a.."de:"..m[2]if not s[79](e("GET",k),b)then k=""end end return{keys=g,key=h,next=l,at=m[3],alias=k}end else
f=function(a,b,c,d,e,f,g)local h=g==false and s[80]()or g local i=s[81](a,b,c,true)local j=false if i.parent~=""then j=f and s[5](a)local k=d~="discarded"and d or(i.policy=="fp"and"failed"or"removed")s[82](a,i.parent,i.child,k,i.policy,e,h)end if#i.far>0 then s[83](a,h)end return{links=i,open=j,failure=d=="discarded"and e or""}end end end end else if k<=70 then if k<=69 then
f=function(a,b,c,d,e,f,g)local h=s.call local i=a.."job:"..b local j=h("HMGET",i,unpack(({"state","group","priority","wait_until","attempts","delay","steps"})))local k=j[0+1]if k==false or h("HEXISTS",i..":processed",c)==1 then return 0 end if h("HEXISTS",i..":unsuccessful",c)==1 then return 0 end local l=h("HGET",i..":children",c)if s[84](l)then return 0 end local m=s[85](l,e,f,d)if m=="wt"then return 0 end if m=="fp"then if h("HEXISTS",i..":failed",c)==1 then return 0 end h("HDEL",i..":processed",c)h("HSET",i..":failed",c,d)if h("EXISTS",i..":dependencies")==0 then h("SET",i..":dependencies",0)end if k=="awaiting_children"and s[86](a,b,c,d)then return 2 end return 1 end h("HDEL",i..":failed",c)local n=s[87](i,c,d,l,m)local o=k=="awaiting_children"local p=k=="active"or o and j[4+1]~="0"if m=="co"and p then h("HSET",i,"eager","1")end if n and o then s[88](a,b,j,g)end if j[6+1]~=false then s[89](a,b,g)end return 1 end else
f=function(a,b,c)local d=b.far local e=#d for f=0,e-1,4 do s[90](a,d,f,d[f+4],c)end end end else if k<=71 then
f=function(a,b)local c=s.call local d=b.next local e=s[37]()c("HDEL",a.."job:"..d,"follows","follow_at")if b.key~=""then c("SET",b.key,d)end if b.alias~=""then c("SET",b.alias,d)end c("ZADD",a.."schedule",b.at==false and e or math.max(e,tonumber(b.at)),d)s[15](a,d)end else if k<=72 then
f=function(a,b)local c=s.call if c("HLEN",a)<=240 then return end for d,e in ipairs(c("HKEYS",a))do if not s[16](e,0,9007199254740991)or tonumber(e)<=b-240 then c("HDEL",a,e)end end end else
f=function(a,b)if s[91](a)then s[92](a,b)end end end end end end else if k<=78 then if k<=75 then if k<=74 then
f=function(a,b,c)if c==false then return""end local d=s.call("HGET",a.."job:"..b,"alias")return d==false and""or d end else
f=function(a,b,c,d)local e="{\"event\":\""..b.."\",\"job\":"..s[77](c)local f=#d for g=0,f-1,2 do e=e..s[93](d[g+1],d[g+2])end s[94](a,b,c,d,#e)s.call("PUBLISH",a.."events",e.."}")end end else if k<=76 then
f=function(a)return a~=false and s[16](a,0,9007199254740991)and a or"null"end else if k<=77 then
f=function(a)local b,c=string.find(a,"^[a-~#-[ !_]*")if c==#a then return'"'..a..'"'end b,c=string.find(a,"^[ -~]*")if c==#a then return'"'..string.gsub(a,'["\\]',"\\%0")..'"'end return'"'..s[95](string.find(a,"[\128-\255]")and s[96](a)or a)..'"'end else
f=function(a)local b=s.call if s[97](a.."rest")=="zset"and s[98](a,"")>s[37]()then return true end local c=s[99](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[97](a.."active")=="zset"and b("ZCARD",a.."active")>=c end end end end else if k<=81 then if k<=79 then
f=function(a,b)return a==false or a==b end else if k<=80 then
f=function()return{outbox=false,decided={nil,nil,nil,nil},read={nil,nil,nil,nil}}end else
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=s[100](a)local h=e("HMGET",f,"parent_queue","parent_policy","parent_as")local i=e("HGETALL",f..":parents")local j={nil,nil,nil,nil}local k=h[3]==false and b or h[3]local l=s[101](h[2])local m=(h[1]==false or h[1]=="")and g or h[1]local n=d and m==g if s[102](c)and c~=b and not n then j[1]=m j[2]=c j[3]=k j[4]=l end local o=#i for p=0,o-1,2 do local q=i[p+1]local r=i[p+2]local t=#j j[t+1]=#r>3 and string.sub(r,4)or g j[t+2]=string.sub(q,1,14)j[t+3]=#q>14 and string.sub(q,16)or b j[t+4]=s[101](string.sub(r,1,2))end return{parent=n and s[102](c)and c~=b and c or"",child=k,policy=l,far=j}end end end else if k<=82 then
f=function(a,b,c,d,e,f,g)local h=s.call local i=a.."job:"..b if d~="failed"and g.read["p:"..b]==true then return end g.read["p:"..b]=true local j=h("HMGET",i,"state","group","dedup","wait","parent")if j[0+1]==false then return end local k=h("HGET",i..":children",c)local l=h("HEXISTS",i..":processed",c)==1 local m=h("HEXISTS",i..":unsuccessful",c)==1 local n=h("HEXISTS",i..":failed",c)==1 h("GET",i..":dependencies")if j[0+1]~="awaiting_children"then return end h("ZCARD",a.."awaiting")h("ZCARD",a.."schedule")s[36](a,j[1+1])if d=="done"or l or m or s[84](k)then return end local o=s[85](k,e,d=="removed",f)if o~="fp"and o~="co"then return end if o=="fp"and not n and g.decided["p:"..b]~=true then s[103](a,b,j,f,g)end g.decided["p:"..b]=true end else if k<=83 then
f=function(a,b)if b.outbox then return end b.outbox=true if s.call("LLEN",a.."flow:outbox")==0 then s.call("PUBLISH",a.."control","f")end end else
f=function(a)return a~=false and s[104](a,0)=="-"end end end end end end else if k<=94 then if k<=89 then if k<=86 then if k<=85 then
f=function(a,b,c,d)local e=a==false and b or string.sub(a,1,2)if e=="wt"and(string.find(d,"a required child was ",nil,true)or 0)-1==0 then return"id"end return c and e~="rm"and"id"or e end else
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=e("HMGET",f,"state","group","dedup","wait","parent")local h=s[25](a,b,g[2+1],false)local i=g[1+1]s[105](a,b)if i~=false and s[106](a,b,i)then s[11](a,s[5](a))end e("HDEL",f,"expires")e("HSET",f,"failed_child",c)e("ZADD",a.."ttl",s[37](),b)s[31](a,b,d,s[20](),s[26](g[3+1],0))local j=g[4+1]if j~=false then s[70](a,s[81](a,b,j,false),d)end s[34](a,h)return j~=false end end else if k<=87 then
f=function(a,b,c,d,e)local f=s.call if e=="rm"and d~=false then f("HSET",a..":children",b,"-"..string.sub(d,3))else f("HSET",a..":unsuccessful",b,c)end local g=d~=false or f("EXISTS",a..":children")==0 return s[107](a,g and 1 or 0)==0 or e=="co"end else if k<=88 then
f=function(a,b,c,d)s[105](a,b)local e=c[5+1]if e~=false and c[4+1]=="0"and s[16](e,1,9007199254740991)then s[108](a,b,e)return end if c[3+1]~=false then s.call("HDEL",a.."job:"..b,"wait_until")end s.call("HSET",a.."job:"..b,"state","pending")local f=c[1+1]if f==false or not s[109](a,b,f)then s[110](a,b,f,c[2+1])end if d then s[11](a,true)end end else
f=function(a,b,c)s.call("HINCRBY",a.."job:"..b..":steps","version",1)s[111](a,b,c)end end end end else if k<=91 then if k<=90 then
f=function(a,b,c,d,e)local f="\0fail\0"..b[c+1].."\0"..b[c+2].."\0"..b[c+3]s.call("RPUSH",a.."flow:outbox",f.."\0"..d.."\0"..e)end else
f=function(a)return s[97](a.."gindex:depths")=="zset"and s[97](a.."gindex:names")=="zset"end end else if k<=92 then
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[112](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[112](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end else if k<=93 then
f=function(a,b)if b==""then return""end local c=#b>1024 and a~="result"return",\""..a.."\":"..s[77](c and string.sub(b,1,1024)or b)end else
f=function(a,b,c,d,e)local f=s.call("HMGET",a.."meta","events_bytes","events_ms")local g=f[1]if g==false or not s[16](g,65536,9007199254740991)then return end local h=a.."stream:events"local i=f[2]local j=s[37]()local k=i~=false and s[16](i,1,j)and j-tonumber(i)or 0 local l=s[18](k).."-0"local m=b=="added"or b=="deduplicated"if not m then s.call("XTRIM",h,"MINID","=",l)end local n=s.call("XREVRANGE",h,"+","-","COUNT",1)local o=#n==0 and 0 or s[113](n[1][2])local p=o+e+64 local q={"sum",s[18](p),"event",b}if c~=""then q[5]="job"q[6]=c end local r=#d for t=0,r-1,2 do local u=d[t+2]if u~=""then q[#q+1]=d[t+1]q[#q+1]=#u>1024 and d[t+1]~="result"and string.sub(u,1,1024)or u end end s.call("XADD",h,"*",unpack(q))if m then s.call("XTRIM",h,"MINID","=",l)end if math.floor(o/8192)~=math.floor(p/8192)then s[114](h,p,tonumber(g)-32768)end end end end end end else if k<=99 then if k<=96 then if k<=95 then
f=function(a)local b={["\8"]="\\b",["\9"]="\\t",["\10"]="\\n",["\12"]="\\f",["\13"]="\\r",['"']='\\"',["\\"]="\\\\"}local c=string.gsub(a,'[%z\1-\31"\\]',function(d)return b[d]or string.format("\\u%04x",string.byte(d))end)return c end else
f=function(a)local b,c,d={},1,#a while c<=d do local e=string.byte(a,c)local f,g,h=s[115](e)local i=c local j=e<128 if f then while i-c<f do local k=string.byte(a,i+1)if not k or k<g or k>h then break end g,h=128,191 i=i+1 end j=i-c==f end b[#b+1]=j and string.sub(a,c,i)or"\239\191\189"c=i+1 end return table.concat(b)end end else if k<=97 then
f=function(a)return redis.call("TYPE",a).ok end else if k<=98 then
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end else
f=function(a,b,c)return a~=false and s[16](a,0,b)and tonumber(a)or c end end end end else if k<=102 then if k<=100 then
f=function(a)return string.sub(a,6,-3)end else if k<=101 then
f=function(a)return a=="id"and"id"or"fp"end else
f=function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end local b="AzL8n0Y58m7"for c=1,11 do local d,e=string.byte(a,c+3),string.byte(b,c)if d~=e then return d<e end end return true end end end else if k<=103 then
f=function(a,b,c,d,e)local f=s.call f("ZCARD",a.."dead")f("ZCARD",a.."ttl")s[41](a,"failed")s[25](a,b,c[2+1],false)if c[4+1]~=false then f("HLEN",a.."job:"..b..":parents")s[83](a,e)end if s[26](c[3+1],0)>0 then s[28](a,b)end if s[9](a)>0 then s[64](a,"dead",b,c[2+1],{"error",d})end end else if k<=104 then
f=function(a,b)return string.sub(a,b+1,b+1)end else
f=function(a,b)s.call("ZREM",a.."awaiting",b)s.call("ZREM",a.."schedule",b)end end end end end end end else if k<=126 then if k<=115 then if k<=110 then if k<=107 then if k<=106 then
f=function(a,b,c)local d=s[40](a,c)if s.call("ZSCORE",d,b)~="0"then return false end s.call("ZREM",d,b)if#s[116](d)==0 then s[117](a,c)end s[118](a,c)return true end else
f=function(a,b)local c=s[119](a)if c==false or b==0 then return-1 end local d=math.max(0,s[12](c)-b)s.call("SET",a..":dependencies",d)return d end end else if k<=108 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"state","scheduled")s.call("ZADD",a.."schedule",s[38](tonumber(c)),b)s[15](a,b)end else if k<=109 then
f=function(a,b,c)if not s[106](a,b,c)then return false end s[120](a,b,c)return true end else
f=function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","awaited_by")local f=s[121](s[122](a,c),e[1]=="0",e[2]~=false)local g=e[3]s[123](a,b,c,s[124](d),f)if c~=false and g~=false then s[125](a,b,c,g)end end end end end else if k<=112 then if k<=111 then
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","attempts","steps")if d[0+1]=="scheduled"and s[126](d[2+1],d[1+1])then s[127](a,b,c)end end else
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[16](c,0,9007199254740991)and tonumber(c)or 0 end end else if k<=113 then
f=function(a)return a[1]=="sum"and s[16](a[2],0,9007199254740991)and tonumber(a[2])or 0 end else if k<=114 then
f=function(a,b,c)local d=s.call("XRANGE",a,"-","+","COUNT",200)local e=#d local f=""for g=0,e-1 do local h=d[g+1]f=h[1]if b-s[113](h[2])<=c then break end end if f~=""then s.call("XTRIM",a,"MINID","=",f)end end else
f=function(a)if a>=194 and a<=223 then return 1,128,191 end if a==224 then return 2,160,191 end if a==237 then return 2,128,159 end if a>=225 and a<=239 then return 2,128,191 end if a==240 then return 3,144,191 end if a>=241 and a<=243 then return 3,128,191 end if a==244 then return 3,128,143 end return nil end end end end end else if k<=120 then if k<=117 then if k<=116 then
f=function(a)return s.call("ZRANGEBYSCORE",a,0,0,"LIMIT",0,1)end else
f=function(a,b)local c=s[40](a,b)s.call("ZREM",a.."gheld",b)s[52](c,s.call("ZRANGE",c,0,-1))end end else if k<=118 then
f=function(a,b)if s.call("ZCARD",s[43](a,b))==0 or not s[128](a,b)then return end s.call("LREM",a.."ring",0,b)s.call("RPUSH",a.."ring",b)end else if k<=119 then
f=function(a)local b=s.call("GET",a..":dependencies")if b==false then s.call("SET",a..":dependencies",0)end return b end else
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[129](a,c,b,(-1))end end end end else if k<=123 then if k<=121 then
f=function(a,b,c)if b and(c or a=="lifo")then return 1 end return a==""and 0 or 2 end else if k<=122 then
f=function(a,b)if b~=false and s[97](a.."gordered")=="set"and s[39](a,b)then return"fifo"end local c if s[97](a.."meta")=="hash"then c=s.call("HGET",a.."meta","order")else c=false end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end else
f=function(a,b,c,d,e)if e~=0 then s[130](a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[129](a,c,b,d)end end end end else if k<=124 then
f=function(a)return a==false and 0 or tonumber(a)end else if k<=125 then
f=function(a,b,c,d)local e=s.call local f=s[40](a,c)if e("ZCARD",f)==0 then return end if#d==14 and not s[131](a,d)then return end local g=1+s[124](e("HGET",a.."job:"..b,"priority"))if e("ZADD",f,g,b)==1 then s[118](a,c)end end else
f=function(a,b)return a~=false and a==b end end end end end end else if k<=136 then if k<=131 then if k<=128 then if k<=127 then
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","group","priority","owner")s[36](a,d[1+1])s.call("ZREM",a.."schedule",b)if d[0+1]=="awaiting_children"then s.call("ZREM",a.."awaiting",b)end s[132](a,b,d)s[11](a,c)end else
f=function(a,b)return s[63](a,b)and not s[59](a,b)end end else if k<=129 then
f=function(a,b,c,d)local e=s.call local f=s[43](a,b)local g=e("ZADD",f,d,c)s[73](a,b)if g==1 and e("ZCARD",f)==1 and s[128](a,b)then e("RPUSH",a.."ring",b)end end else if k<=130 then
f=function(a,b,c,d,e)local f=s[133](s[134](a,c),d)local g=c~=false and s.call("ZCARD",f.key)==0 if e==1 then s[135](f,b)elseif e==2 then s[136](f,b)else for h,i in ipairs(b)do s[137](f,i)end end if c~=false then s[73](a,c)end if c~=false and g and s[128](a,c)then s.call("RPUSH",a.."ring",c)end end else
f=function(a,b)local c=a.."job:"..b local d=s.call("HGET",c,"state")return d=="awaiting_children"or d=="scheduled"and s[138](c,s.call("HGET",c,"attempts"))end end end end else if k<=133 then if k<=132 then
f=function(a,b,c)local d=a.."job:"..b s.call("HSET",d,"state","pending")if c[4]~=false then s.call("HDEL",d,"owner")end local e=c[2]if e==false then s[139](a,b,e,c[3])elseif c[1]~="awaiting_children"or not s[109](a,b,e)then s[140](a,b,e,c[3])end end else
f=function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{key=a,priority=b,steps=c,exponent=d,edge=c/2-1}end end else if k<=134 then
f=function(a,b)return b==false and a.."pending"or s[43](a,b)end else if k<=135 then
f=function(a,b)s[141](a,b,s[142](a,-a.edge,-1,-(a.steps/4))-1,-1)end else
f=function(a,b)s[141](a,b,0,0)if s[143](a,b)then return end local c=s[142](a,a.edge,0,0)if c>0 or not s[144](a,b)then s[141](a,b,c+1,1)end end end end end end else if k<=141 then if k<=138 then if k<=137 then
f=function(a,b)s[141](a,{b},s[142](a,a.edge,0,-1)+1,0)end else
f=function(a,b)return s[126](s.call("HGET",a,"steps"),b)end end else if k<=139 then
f=function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","deferred","awaited_by")local f=s[121](s[122](a,c),e[1]=="0",e[2]~=false)local g=e[3]~=false and e[3]~="1"s[123](a,b,c,s[124](d),f==0 and g and 3 or f)local h=e[4]if c~=false and h~=false then s[125](a,b,c,h)end end else if k<=140 then
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=e("HMGET",f,"held","due","steps")if g[1+1]~=false then e("HDEL",f,"due")end if g[0+1]==false then if g[2+1]==false or not s[109](a,b,c)then s[139](a,b,c,d)end return end s[145](a,b,c)s[56](a,c)end else
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[146](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[146](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a.key,unpack(e))e={nil,nil,nil,nil}end end end end end end else if k<=144 then if k<=142 then
f=function(a,b,c,d)local e=s[146](a,b)local f=s[146](a,c)local g=b<c and s.call("ZRANGE",a.key,e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a.key,e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")return#g==0 and d or s[147](g[2],a.steps)-a.priority*a.steps end else if k<=143 then
f=function(a,b)local c=#b local d=s[146](a,a.edge)local e=s.call("ZRANGE",a.key,d,a.priority,"BYSCORE","REV","LIMIT",0,c)for f=0,c-1 do if e[f+1]~=b[c-1-f+1]then return false end end return true end else
f=function(a,b)local c=128+#b local d=s.call("ZRANGE",a.key,a.priority,a.priority,"BYSCORE","LIMIT",0,c+1)local e=s[142](a,-1,-a.edge,-(a.steps/4))if#d>c or e+#d>=0 then return false end local f={nil,nil,nil,nil}for g,h in ipairs(b)do f["#"..h]=true end local i={nil,nil,nil,nil}for g,h in ipairs(d)do if f["#"..h]~=true then i[#i+1]=h end end for g,h in ipairs(b)do i[#i+1]=h end s[141](a,i,e+1,1)return true end end end else if k<=145 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[129](a,c,b,(-1))end else if k<=146 then
f=function(a,b)if b==0 then return s[18](a.priority)end local c=a.priority*a.steps+math.max(-a.edge,math.min(a.edge,b))return c<0 and"-"..s[18](-c)..a.exponent or s[18](c)..a.exponent end else
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end end end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
