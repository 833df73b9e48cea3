--!df flags=allow-undeclared-keys
-- EMQ.FDELIVER. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=a[4]local e=s[3](d)s[6](d,b[3],b[1],"done","fp","",s[4]())return s[7](d,b[3],b[1],b[2],e)end,
function(a,b)if#a~=4 then return"ERR EMQ.FDELIVER takes 4 keys"end if#b~=3 then return"ERR wrong number of arguments for 'EMQ.FDELIVER' command"end local c=a[4]if not s[5](c)or a[1]~=c.."job:"..b[3]..":dependencies"or a[2]~=c.."job:"..b[3]..":processed"or a[3]~=c.."job:"..b[3]then return"ERR EMQ.FDELIVER keys do not match the wire-4 layout"end return""end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function()return{outbox=false,decided={nil,nil,nil,nil},read={nil,nil,nil,nil}}end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end}
setmetatable(s,{__index=function(_,k)local f if k<=52 then if k<=28 then if k<=16 then if k<=10 then if k<=7 then if k<=6 then
f=function(a,b,c,d,e,f,g)local h=s.call local i=a.."job:"..b if d~="failed"and g.read["p:"..b]==true then return end g.read["p:"..b]=true local j=h("HMGET",i,"state","group","dedup","wait","parent")if j[0+1]==false then return end local k=h("HGET",i..":children",c)local l=h("HEXISTS",i..":processed",c)==1 local m=h("HEXISTS",i..":unsuccessful",c)==1 local n=h("HEXISTS",i..":failed",c)==1 h("GET",i..":dependencies")if j[0+1]~="awaiting_children"then return end h("ZCARD",a.."awaiting")h("ZCARD",a.."schedule")s[8](a,j[1+1])if d=="done"or l or m or s[9](k)then return end local o=s[10](k,e,d=="removed",f)if o~="fp"and o~="co"then return end if o=="fp"and not n and g.decided["p:"..b]~=true then s[11](a,b,j,f,g)end g.decided["p:"..b]=true end else
f=function(a,b,c,d,e)return s[12](a,b,{c},{d},e)end end else if k<=8 then
f=function(a,b)if b==false then s.call("ZCARD",a.."pending")else s[13](a,{b},1)end end else if k<=9 then
f=function(a)return a~=false and s[14](a,0)=="-"end else
f=function(a,b,c,d)local e=a==false and b or string.sub(a,1,2)if e=="wt"and(string.find(d,"a required child was ",nil,true)or 0)-1==0 then return"id"end return c and e~="rm"and"id"or e end end end end else if k<=13 then if k<=11 then
f=function(a,b,c,d,e)local f=s.call f("ZCARD",a.."dead")f("ZCARD",a.."ttl")s[15](a,"failed")s[16](a,b,c[2+1],false)if c[4+1]~=false then f("HLEN",a.."job:"..b..":parents")s[17](a,e)end if s[18](c[3+1],0)>0 then s[19](a,b)end if s[20](a)>0 then s[21](a,"dead",b,c[2+1],{"error",d})end end else if k<=12 then
f=function(a,b,c,d,e)local f=s.call local g=a.."job:"..b local h=f("HMGET",g,unpack(({"state","group","priority","wait_until","attempts","delay","steps"})))if h[0+1]==false then return 0 end local i=0 local j=0 local k={nil,nil,nil,nil}local l={nil,nil,nil,nil}local m=#c for n=0,m-1 do k[#k+1]=c[n+1]l[#l+1]=d[n+1]if#k>=200 or n==m-1 then local o=s[22](g,k,l)if#o.pairs>0 then f("HDEL",g..":failed",unpack(k))f("HSET",g..":processed",unpack(o.pairs))if#o.healed>0 then f("HDEL",g..":unsuccessful",unpack(o.healed))end i=i+#o.pairs/2 j=j+o.counted end k={nil,nil,nil,nil}l={nil,nil,nil,nil}end end if i==0 then return 0 end local p=s[23](g,j)if p==0 and h[0+1]=="awaiting_children"then s[24](a,b,h,e)end if h[6+1]~=false then s[25](a,b,e)end return i end else
f=function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[26](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end end end else if k<=14 then
f=function(a,b)return string.sub(a,b+1,b+1)end else if k<=15 then
f=function(a,b)s.call("HGET",a.."metrics:"..b,"count")s.call("HLEN",a.."metrics:"..b..":minutes")end else
f=function(a,b,c,d)local e if c==false then e=false else e=s[27](a,b,c,d)end return e end end end end end else if k<=22 then if k<=19 then if k<=17 then
f=function(a,b)if b.outbox then return end b.outbox=true if s.call("LLEN",a.."flow:outbox")==0 then s.call("PUBLISH",a.."control","f")end end else if k<=18 then
f=function(a,b)local c=s[28]()local d=b>0 and math.min(c+b,9007199254740991)or 0 if a==false or not s[29](a,0,9007199254740991)then return d end local e=tonumber(a)return e>c and math.max(e,d)or d end else
f=function(a,b)s.call("PUBLISH",a.."results",b)end end end else if k<=20 then
f=function(a)return s.call("EXISTS",a.."listeners")==0 and 0 or s[30](a)end else if k<=21 then
f=function(a,b,c,d,e)e[#e+1]="alias"e[#e+1]=s[31](a,c,d)s[32](a,b,c,e)end else
f=function(a,b,c)local d=s.call local e=d("HMGET",a..":children",unpack(b))local f=d("HMGET",a..":processed",unpack(b))local g=d("HMGET",a..":unsuccessful",unpack(b))local h={pairs={nil,nil,nil,nil},healed={nil,nil,nil,nil},counted=0}local i=#b local j=-1 for k=0,i-1 do if f[k+1]==false and not s[9](e[k+1])then h.pairs[#h.pairs+1]=b[k+1]h.pairs[#h.pairs+1]=c[k+1]if e[k+1]==false and j<0 then j=d("EXISTS",a..":children")end if g[k+1]~=false then h.healed[#h.healed+1]=b[k+1]elseif e[k+1]~=false or j==0 then h.counted=h.counted+1 end end end return h end end end end else if k<=25 then if k<=23 then
f=function(a,b)local c=s[33](a)if c==false or b==0 then return-1 end local d=math.max(0,s[34](c)-b)s.call("SET",a..":dependencies",d)return d end else if k<=24 then
f=function(a,b,c,d)s[35](a,b)local e=c[5+1]if e~=false and c[4+1]=="0"and s[29](e,1,9007199254740991)then s[36](a,b,e)return end if c[3+1]~=false then s.call("HDEL",a.."job:"..b,"wait_until")end s.call("HSET",a.."job:"..b,"state","pending")local f=c[1+1]if f==false or not s[37](a,b,f)then s[38](a,b,f,c[2+1])end if d then s[39](a,true)end end else
f=function(a,b,c)s.call("HINCRBY",a.."job:"..b..":steps","version",1)s[40](a,b,c)end end end else if k<=26 then
f=function(a,b)return a.."g:"..b..":pending"end else if k<=27 then
f=function(a,b,c,d)local e=s.call local f=e("HMGET",a.."job:"..b,"alias","next")local g={nil,nil,nil,nil}local h=c==""and""or a.."de:"..c local i if h==""then i=false else i=e("GET",h)end local j=i if j==b then g[1]=h end if not s[41](j,b)then h=""end if d and f[1]~=false and f[1]~=""then local k=a.."de:"..f[1]if e("GET",k)==b then g[#g+1]=k end end local l=f[2]if l==false then return{keys=g,key=h,next="",at=false,alias=""}end local m=e("HMGET",a.."job:"..l,"state","alias","follow_at","dedup")if m[4]~=c then h=""end local n=e("ZSCORE",a.."schedule",l)if m[1]~="scheduled"or n==false or tonumber(n)~=9007199254740991 then return{keys=g,key=h,next="",at=false,alias=""}end local k=""if m[2]~=false and m[2]~=""then k=a.."de:"..m[2]if not s[41](e("GET",k),b)then k=""end end return{keys=g,key=h,next=l,at=m[3],alias=k}end else
f=function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end end end end end end else if k<=40 then if k<=34 then if k<=31 then if k<=29 then
f=function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end else if k<=30 then
f=function(a)local b=s.call("GET",a.."listeners")if b==false then return 0 end return s[29](b,1,9007199254740991)and tonumber(b)>s[28]()and 2 or 1 end else
f=function(a,b,c)if c==false then return""end local d=s.call("HGET",a.."job:"..b,"alias")return d==false and""or d end end end else if k<=32 then
f=function(a,b,c,d)local e="{\"event\":\""..b.."\",\"job\":"..s[42](c)local f=#d for g=0,f-1,2 do e=e..s[43](d[g+1],d[g+2])end s[44](a,b,c,d,#e)s.call("PUBLISH",a.."events",e.."}")end else if k<=33 then
f=function(a)local b=s.call("GET",a..":dependencies")if b==false then s.call("SET",a..":dependencies",0)end return b end else
f=function(a)return a~=false and s[29](a,0,9007199254740991)and tonumber(a)or 0 end end end end else if k<=37 then if k<=35 then
f=function(a,b)s.call("ZREM",a.."awaiting",b)s.call("ZREM",a.."schedule",b)end else if k<=36 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"state","scheduled")s.call("ZADD",a.."schedule",s[45](tonumber(c)),b)s[46](a,b)end else
f=function(a,b,c)if not s[47](a,b,c)then return false end s[48](a,b,c)return true end end end else if k<=38 then
f=function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","awaited_by")local f=s[49](s[50](a,c),e[1]=="0",e[2]~=false)local g=e[3]s[51](a,b,c,s[52](d),f)if c~=false and g~=false then s[53](a,b,c,g)end end else if k<=39 then
f=function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[54](a)then return end s[55](d)end else
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","attempts","steps")if d[0+1]=="scheduled"and s[56](d[2+1],d[1+1])then s[57](a,b,c)end end end end end end else if k<=46 then if k<=43 then if k<=41 then
f=function(a,b)return a==false or a==b end else if k<=42 then
f=function(a)local b,c=string.find(a,"^[a-~#-[ !_]*")if c==#a then return'"'..a..'"'end b,c=string.find(a,"^[ -~]*")if c==#a then return'"'..string.gsub(a,'["\\]',"\\%0")..'"'end return'"'..s[58](string.find(a,"[\128-\255]")and s[59](a)or a)..'"'end else
f=function(a,b)if b==""then return""end local c=#b>1024 and a~="result"return",\""..a.."\":"..s[42](c and string.sub(b,1,1024)or b)end end end else if k<=44 then
f=function(a,b,c,d,e)local f=s.call("HMGET",a.."meta","events_bytes","events_ms")local g=f[1]if g==false or not s[29](g,65536,9007199254740991)then return end local h=a.."stream:events"local i=f[2]local j=s[28]()local k=i~=false and s[29](i,1,j)and j-tonumber(i)or 0 local l=s[60](k).."-0"local m=b=="added"or b=="deduplicated"if not m then s.call("XTRIM",h,"MINID","=",l)end local n=s.call("XREVRANGE",h,"+","-","COUNT",1)local o=#n==0 and 0 or s[61](n[1][2])local p=o+e+64 local q={"sum",s[60](p),"event",b}if c~=""then q[5]="job"q[6]=c end local r=#d for t=0,r-1,2 do local u=d[t+2]if u~=""then q[#q+1]=d[t+1]q[#q+1]=#u>1024 and d[t+1]~="result"and string.sub(u,1,1024)or u end end s.call("XADD",h,"*",unpack(q))if m then s.call("XTRIM",h,"MINID","=",l)end if math.floor(o/8192)~=math.floor(p/8192)then s[62](h,p,tonumber(g)-32768)end end else if k<=45 then
f=function(a)return math.min(s[28]()+a,9007199254740991)end else
f=function(a,b)local c=s.call("ZRANGE",a.."schedule",0,0)if#c>0 and c[1]==b then s[55](a.."wake")end end end end end else if k<=49 then if k<=47 then
f=function(a,b,c)local d=s[63](a,c)if s.call("ZSCORE",d,b)~="0"then return false end s.call("ZREM",d,b)if#s[64](d)==0 then s[65](a,c)end s[66](a,c)return true end else if k<=48 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[67](a,c,b,(-1))end else
f=function(a,b,c)if b and(c or a=="lifo")then return 1 end return a==""and 0 or 2 end end end else if k<=50 then
f=function(a,b)if b~=false and s[68](a.."gordered")=="set"and s[69](a,b)then return"fifo"end local c if s[68](a.."meta")=="hash"then c=s.call("HGET",a.."meta","order")else c=false end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end else if k<=51 then
f=function(a,b,c,d,e)if e~=0 then s[70](a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[67](a,c,b,d)end end else
f=function(a)return a==false and 0 or tonumber(a)end end end end end end end else if k<=76 then if k<=64 then if k<=58 then if k<=55 then if k<=53 then
f=function(a,b,c,d)local e=s.call local f=s[63](a,c)if e("ZCARD",f)==0 then return end if#d==14 and not s[71](a,d)then return end local g=1+s[52](e("HGET",a.."job:"..b,"priority"))if e("ZADD",f,g,b)==1 then s[66](a,c)end end else if k<=54 then
f=function(a)return s[72](a)end else
f=function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end end end else if k<=56 then
f=function(a,b)return a~=false and a==b end else if k<=57 then
f=function(a,b,c)local d=s.call("HMGET",a.."job:"..b,"state","group","priority","owner")s[8](a,d[1+1])s.call("ZREM",a.."schedule",b)if d[0+1]=="awaiting_children"then s.call("ZREM",a.."awaiting",b)end s[73](a,b,d)s[39](a,c)end else
f=function(a)local b={["\8"]="\\b",["\9"]="\\t",["\10"]="\\n",["\12"]="\\f",["\13"]="\\r",['"']='\\"',["\\"]="\\\\"}local c=string.gsub(a,'[%z\1-\31"\\]',function(d)return b[d]or string.format("\\u%04x",string.byte(d))end)return c end end end end else if k<=61 then if k<=59 then
f=function(a)local b,c,d={},1,#a while c<=d do local e=string.byte(a,c)local f,g,h=s[74](e)local i=c local j=e<128 if f then while i-c<f do local k=string.byte(a,i+1)if not k or k<g or k>h then break end g,h=128,191 i=i+1 end j=i-c==f end b[#b+1]=j and string.sub(a,c,i)or"\239\191\189"c=i+1 end return table.concat(b)end else if k<=60 then
f=function(a)return string.format("%.0f",a)end else
f=function(a)return a[1]=="sum"and s[29](a[2],0,9007199254740991)and tonumber(a[2])or 0 end end end else if k<=62 then
f=function(a,b,c)local d=s.call("XRANGE",a,"-","+","COUNT",200)local e=#d local f=""for g=0,e-1 do local h=d[g+1]f=h[1]if b-s[61](h[2])<=c then break end end if f~=""then s.call("XTRIM",a,"MINID","=",f)end end else if k<=63 then
f=function(a,b)return a.."g:"..b..":hold"end else
f=function(a)return s.call("ZRANGEBYSCORE",a,0,0,"LIMIT",0,1)end end end end end else if k<=70 then if k<=67 then if k<=65 then
f=function(a,b)local c=s[63](a,b)s.call("ZREM",a.."gheld",b)s[75](c,s.call("ZRANGE",c,0,-1))end else if k<=66 then
f=function(a,b)if s.call("ZCARD",s[26](a,b))==0 or not s[76](a,b)then return end s.call("LREM",a.."ring",0,b)s.call("RPUSH",a.."ring",b)end else
f=function(a,b,c,d)local e=s.call local f=s[26](a,b)local g=e("ZADD",f,d,c)s[77](a,b)if g==1 and e("ZCARD",f)==1 and s[76](a,b)then e("RPUSH",a.."ring",b)end end end end else if k<=68 then
f=function(a)return redis.call("TYPE",a).ok end else if k<=69 then
f=function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end else
f=function(a,b,c,d,e)local f=s[78](s[79](a,c),d)local g=c~=false and s.call("ZCARD",f.key)==0 if e==1 then s[80](f,b)elseif e==2 then s[81](f,b)else for h,i in ipairs(b)do s[82](f,i)end end if c~=false then s[77](a,c)end if c~=false and g and s[76](a,c)then s.call("RPUSH",a.."ring",c)end end end end end else if k<=73 then if k<=71 then
f=function(a,b)local c=a.."job:"..b local d=s.call("HGET",c,"state")return d=="awaiting_children"or d=="scheduled"and s[83](c,s.call("HGET",c,"attempts"))end else if k<=72 then
f=function(a)local b=s.call if s[68](a.."rest")=="zset"and s[84](a,"")>s[28]()then return true end local c=s[85](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[68](a.."active")=="zset"and b("ZCARD",a.."active")>=c end else
f=function(a,b,c)local d=a.."job:"..b s.call("HSET",d,"state","pending")if c[4]~=false then s.call("HDEL",d,"owner")end local e=c[2]if e==false then s[86](a,b,e,c[3])elseif c[1]~="awaiting_children"or not s[37](a,b,e)then s[87](a,b,e,c[3])end end end end else if k<=74 then
f=function(a)if a>=194 and a<=223 then return 1,128,191 end if a==224 then return 2,160,191 end if a==237 then return 2,128,159 end if a>=225 and a<=239 then return 2,128,191 end if a==240 then return 3,144,191 end if a>=241 and a<=243 then return 3,128,191 end if a==244 then return 3,128,143 end return nil end else if k<=75 then
f=function(a,b)local c=#b if c>0 and c<=400 then s.call("ZREM",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("ZREM",a,unpack(d))d={nil,nil,nil,nil}end end end else
f=function(a,b)return s[88](a,b)and not s[89](a,b)end end end end end end else if k<=88 then if k<=82 then if k<=79 then if k<=77 then
f=function(a,b)if s[90](a)then s[91](a,b)end end else if k<=78 then
f=function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{key=a,priority=b,steps=c,exponent=d,edge=c/2-1}end else
f=function(a,b)return b==false and a.."pending"or s[26](a,b)end end end else if k<=80 then
f=function(a,b)s[92](a,b,s[93](a,-a.edge,-1,-(a.steps/4))-1,-1)end else if k<=81 then
f=function(a,b)s[92](a,b,0,0)if s[94](a,b)then return end local c=s[93](a,a.edge,0,0)if c>0 or not s[95](a,b)then s[92](a,b,c+1,1)end end else
f=function(a,b)s[92](a,{b},s[93](a,a.edge,0,-1)+1,0)end end end end else if k<=85 then if k<=83 then
f=function(a,b)return s[56](s.call("HGET",a,"steps"),b)end else if k<=84 then
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end else
f=function(a,b,c)return a~=false and s[29](a,0,b)and tonumber(a)or c end end end else if k<=86 then
f=function(a,b,c,d)local e=s.call("HMGET",a.."job:"..b,"attempts","lifo","deferred","awaited_by")local f=s[49](s[50](a,c),e[1]=="0",e[2]~=false)local g=e[3]~=false and e[3]~="1"s[51](a,b,c,s[52](d),f==0 and g and 3 or f)local h=e[4]if c~=false and h~=false then s[53](a,b,c,h)end end else if k<=87 then
f=function(a,b,c,d)local e=s.call local f=a.."job:"..b local g=e("HMGET",f,"held","due","steps")if g[1+1]~=false then e("HDEL",f,"due")end if g[0+1]==false then if g[2+1]==false or not s[37](a,b,c)then s[86](a,b,c,d)end return end s[96](a,b,c)s[97](a,c)end else
f=function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end end end end end else if k<=94 then if k<=91 then if k<=89 then
f=function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end else if k<=90 then
f=function(a)return s[68](a.."gindex:depths")=="zset"and s[68](a.."gindex:names")=="zset"end else
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[98](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[98](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end end end else if k<=92 then
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[99](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[99](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a.key,unpack(e))e={nil,nil,nil,nil}end end end else if k<=93 then
f=function(a,b,c,d)local e=s[99](a,b)local f=s[99](a,c)local g=b<c and s.call("ZRANGE",a.key,e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a.key,e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")return#g==0 and d or s[100](g[2],a.steps)-a.priority*a.steps end else
f=function(a,b)local c=#b local d=s[99](a,a.edge)local e=s.call("ZRANGE",a.key,d,a.priority,"BYSCORE","REV","LIMIT",0,c)for f=0,c-1 do if e[f+1]~=b[c-1-f+1]then return false end end return true end end end end else if k<=97 then if k<=95 then
f=function(a,b)local c=128+#b local d=s.call("ZRANGE",a.key,a.priority,a.priority,"BYSCORE","LIMIT",0,c+1)local e=s[93](a,-1,-a.edge,-(a.steps/4))if#d>c or e+#d>=0 then return false end local f={nil,nil,nil,nil}for g,h in ipairs(b)do f["#"..h]=true end local i={nil,nil,nil,nil}for g,h in ipairs(d)do if f["#"..h]~=true then i[#i+1]=h end end for g,h in ipairs(b)do i[#i+1]=h end s[92](a,i,e+1,1)return true end else if k<=96 then
f=function(a,b,c)s.call("HSET",a.."job:"..b,"held","1")s[67](a,c,b,(-1))end else
f=function(a,b)local c=s.call local d=c("HINCRBY",a.."gactive",b,-1)if d<=0 then c("HDEL",a.."gactive",b)end local e=c("HGET",a.."glimit",b)if e==false then return end local f=tonumber(e)if d>=f or d+1<f then return end if c("ZCARD",s[26](a,b))==0 then return end if c("SISMEMBER",a.."paused",b)==1 or s[89](a,b)then return end c("RPUSH",a.."ring",b)end end end else if k<=98 then
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[29](c,0,9007199254740991)and tonumber(c)or 0 end else if k<=99 then
f=function(a,b)if b==0 then return s[60](a.priority)end local c=a.priority*a.steps+math.max(-a.edge,math.min(a.edge,b))return c<0 and"-"..s[60](-c)..a.exponent or s[60](c)..a.exponent end else
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end end end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
