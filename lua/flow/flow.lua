--!df flags=allow-undeclared-keys
-- EMQ.FLOW. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=a[3]local e=s[3](b)if not s[4](a,b,e)then return redis.error_reply("ERR EMQ.FLOW keys do not match the wire-4 layout")end if not s[5](b[2])then return redis.error_reply("EMQKIND job id must be JOB-namespaced")end for f,g in ipairs(e)do if not s[5](b[g+2])then return redis.error_reply("EMQKIND job id must be JOB-namespaced")end end if s.call("EXISTS",a[1])==1 then return 0 end local h=s[6](a,b,e)if h~=""then return redis.error_reply(h)end local i=s[7](d)s[8](d,b,e)if s[9](d)>0 then s[10](d,b,e)end s[11](d,b,0,{nil,nil,nil,nil},#e)local j={nil,nil,nil,nil}local k={nil,nil,nil,nil}for f,g in ipairs(e)do local l=b[g+2]j[#j+1]=l j[#j+1]=b[g].."\0"local m=s[12](d,b,g,s[13](d,{b[2],"",b[g]},0,""))if m=="scheduled"then k["s:"..l]=true end end s[14](a[1]..":children",j)s[15](d,i)local n=s.call("ZRANGE",d.."schedule",0,0)if#n>0 and k["s:"..n[1]]==true then s[16](d.."wake")end return#e end,
function(a,b)if#a<3 then return"ERR EMQ.FLOW takes 3 keys"end if#b<3 then return"ERR wrong number of arguments for 'EMQ.FLOW' command"end local c=s[17](b,3)if c~=""then return"ERR EMQ.FLOW bad argument "..c end local d=a[3]if not s[18](d)or a[1]~=d.."job:"..b[2]or a[2]~=d.."pending"then return"ERR EMQ.FLOW keys do not match the wire-4 layout"end do local e=3 while e<#a do if a[e+1]~=d.."job:"..string.sub(a[e+1],-14)or not s[19](string.sub(a[e+1],-14))then return"ERR EMQ.FLOW keys do not match the wire-4 layout"end e=e+1 end end return""end,
function(a)local b={nil,nil,nil,nil}local c=s[20](a)while c<#a do b[#b+1]=c+1 c=c+(1+s[21](a[c+2]))end return b end,
function(a,b,c)local d=#c if#a~=3+d then return false end for e=0,d-1 do if a[3+e+1]~=a[3].."job:"..b[c[e+1]+2]then return false end end return true end,
function(a)return string.sub(a,1,3)=="JOB"end,
function(a,b,c)if s[22](a)then return""end local d=#c for e=0,d-1 do if s.call("EXISTS",a[3+e+1])==1 then return"EMQSTATE child exists "..b[c[e+1]+2]end end return""end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a,b,c)local d=s.call local e={nil,nil,nil,nil}for f,g in ipairs(c)do local h=s[23](b,g)if h~=false then e[#e+1]=h end end d("ZCARD",a.."pending")d("ZCARD",a.."schedule")d("ZCARD",a.."awaiting")d("ZCARD",a.."ttl")s[24](a,e,1)end,
function(a)return s.call("EXISTS",a.."listeners")==0 and 0 or s[25](a)end,
function(a,b,c)s[26](a,b,0,"awaiting_children")for d,e in ipairs(c)do s[26](a,b,e,s[27](a,b,e))end end,
function(a,b,c,d,e)local f=b[c+2]s.call("ZADD",a.."awaiting",s[28](),f)s[29](d,"delay",s[30](b,c,"i"),"0")s[31](a,b,c,"awaiting_children",d)s.call("SET",a.."job:"..f..":dependencies",e)end,
function(a,b,c,d)local e=b[c+2]local f=s[32](b,c)local g=s[27](a,b,c)if g=="scheduled"then s.call("ZADD",a.."schedule",f,e)else local h=s[23](b,c)local i=s[33](s[34](a,h),true,s[30](b,c,"f")~="")s[35](a,e,h,s[36](s[37](b,c)),i)end s[31](a,b,c,g,d)if g=="pending"and f>=0 then s.call("HSET",a.."job:"..e,"due",f)end return g end,
function(a,b,c,d)local e={"parent",b[c+1]}local f=s[38](a,b[c+2])if f~=""then e[3]="parent_queue"e[4]=f end e[#e+1]="parent_policy"e[#e+1]=s[39](b[c+3])if b[c+3]=="rm"then e[#e+1]="forget"e[#e+1]="1"end if d~=""then e[#e+1]="parent_as"e[#e+1]=d end return e end,
function(a,b)local c=#b if c>0 and c<=400 then s.call("HSET",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("HSET",a,unpack(d))d={nil,nil,nil,nil}end end end,
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[58](a)then return end s[16](d)end,
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end,
function(a,b)local c=s[40](a,b-3,"npgoixcf")if c~=""then return c end local d=s[20](a)if d>#a or not s[41](a[d],1,999)then return"n"end local e=(a[d]+0)local f={nil,nil,nil,nil}f["s:"..a[2]]=true local g=#a[3]for h=0,e-1 do if d>=#a or not s[42](a[d+1])then return"policy"end local i=s[40](a,d+1,"npgoaixcf")if i~=""then return i end if f["s:"..a[d+3]]==true then return"id"end f["s:"..a[d+3]]=true g=g+#a[d+4]d=d+(1+s[21](a[d+2]))end if g>1048576 then return"payload"end return d==#a and""or"row"end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end local b="AzL8n0Y58m7"for c=1,11 do local d,e=string.byte(a,c+3),string.byte(b,c)if d~=e then return d<e end end return true end,
function(a)return s[21](a[1])+1 end,
function(a)return 3+#a end,
function(a)local b={nil,nil,nil,nil}local c=#a for d=3,c-1 do b[#b+1]=a[d+1]if#b>=400 or d==c-1 then if s.call("EXISTS",unpack(b))>0 then return false end b={nil,nil,nil,nil}end end return true end,
function(a,b)local c=s[30](a,b,"g")local d if c==""then d=false else d=c end return d end,
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[43](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end,
function(a)local b=s.call("GET",a.."listeners")if b==false then return 0 end return s[41](b,1,9007199254740991)and tonumber(b)>s[28]()and 2 or 1 end,
function(a,b,c,d)local e={"state",d,"name",s[30](b,c,"n"),"lane",s[30](b,c,"g")}e[7]="alias"e[8]=s[30](b,c,"j")s[59](a,"added",b[c+2],e)end,
function(a,b,c)return s[32](b,c)>=0 and not s[44](a,s[23](b,c))and"scheduled"or"pending"end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a,b,c,d)if c==""or c==d then return end a[#a+1]=b a[#a+1]=c end,
function(a,b,c)local d=(string.find(a[b+1],c,nil,true)or 0)-1 return d<0 and""or a[b+3+d+1]end,
function(a,b,c,d,e)local f={"state",d,"attempts","0","payload",b[c+3]}for g,h in ipairs(e)do f[#f+1]=h end if b[c+1]~=""then s[45](f,b,c)end local i=b[c+2]s.call("HSET",a.."job:"..i,unpack(f))local j=s[30](b,c,"x")if j~=""then s[46](a,i,s[32](b,c),j)end end,
function(a,b)local c=s[30](a,b,"a")if c~=""then return tonumber(c)end local d=s[30](a,b,"i")return d==""and-1 or s[47](tonumber(d))end,
function(a,b,c)if b and(c or a=="lifo")then return 1 end return a==""and 0 or 2 end,
function(a,b)if b~=false and s[48](a.."gordered")=="set"and s[44](a,b)then return"fifo"end local c if s[48](a.."meta")=="hash"then c=s.call("HGET",a.."meta","order")else c=false end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end,
function(a,b,c,d,e)if e~=0 then s[60](a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[49](a,c,b,d)end end,
function(a)return a==false and 0 or tonumber(a)end,
function(a,b)local c=s[30](a,b,"p")local d if c==""then d=false else d=c end return d end,
function(a,b)return b==s[50](a)and""or b end,
function(a)return a=="fp"and a or"id"end,
function(a,b,c)if b>=#a then return"shape"end local d=a[b+1]local e=#d if e>0 and s[51](d)[1]==""then return"shape"end if b+s[21](d)>#a then return"row"end if not s[19](a[b+2])then return"id"end for f=0,e-1 do local g=s[52](d,f)if(string.find(c,g,nil,true)or 0)-1<0 then return"shape"end local h=s[53](g,a[b+3+f+1])if h~=""then return h end end return""end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return a=="fp"or a=="id"or a=="co"or a=="rm"end,
function(a,b)return a.."g:"..b..":pending"end,
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end,
function(a,b,c)s[29](a,"group",s[30](b,c,"g"),"")s[29](a,"name",s[30](b,c,"n"),"default")s[29](a,"priority",s[30](b,c,"p"),"0")s[29](a,"opts",s[30](b,c,"o"),"")s[29](a,"cost",s[30](b,c,"c"),"1")s[29](a,"lifo",s[30](b,c,"f"),"")local d=s[30](b,c,"d")local e=s[30](b,c,"j")if d==""and e==""then return end a[#a+1]="dedup"a[#a+1]=d s[29](a,"alias",e,"")end,
function(a,b,c,d)local e=math.min(math.max(c,s[28]())+tonumber(d),9007199254740991)s.call("HSET",a.."job:"..b,"expires",e)s.call("ZADD",a.."ttl",e,b)end,
function(a)return math.min(s[28]()+a,9007199254740991)end,
function(a)return redis.call("TYPE",a).ok end,
function(a,b,c,d)local e=s.call local f=s[43](a,b)local g=e("ZADD",f,d,c)s[61](a,b)if g==1 and e("ZCARD",f)==1 and s[54](a,b)then e("RPUSH",a.."ring",b)end end,
function(a)return string.sub(a,6,-3)end,
function(a)local b={nil,nil,nil,nil}local c=-1 local d=#a for e=0,d-1 do local f=s[52](a,e)local g=(string.find("npgoaidmtwjklxcfr",f,nil,true)or 0)-1 if g<=c then return{""}end c=g b[e+1]=f end if(string.find(a,"ai",nil,true)or 0)-1>=0 or(string.find(a,"jk",nil,true)or 0)-1>=0 then return{""}end local h=(string.find(a,"m",nil,true)or 0)-1>=0 or(string.find(a,"t",nil,true)or 0)-1>=0 or(string.find(a,"w",nil,true)or 0)-1>=0 if h and(string.find(a,"d",nil,true)or 0)-1<0 then return{""}end return((string.find(a,"l",nil,true)or 0)-1<0 or(string.find(a,"g",nil,true)or 0)-1>=0)and b or({""})end,
function(a,b)return string.sub(a,b+1,b+1)end,
function(a,b)if a=="p"then return s[41](b,0,2097152)and""or"priority"end if a=="g"then return s[55](b)and""or"lane"end if a=="n"then return#b<=256 and""or"name"end if a=="o"then return""end if a=="a"or a=="i"then return s[41](b,0,9007199254740991)and""or"due"end if a=="x"then return s[41](b,1,9007199254740991)and""or"expire_ms"end if a=="c"then return s[41](b,1,1048576)and""or"cost"end if a=="f"then return b=="1"and""or"lifo"end return s[62](a,b)end,
function(a,b)return s[56](a,b)and not s[57](a,b)end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end,
function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end}
setmetatable(s,{__index=function(_,k)local f if k<=73 then if k<=65 then if k<=61 then if k<=59 then if k<=58 then
f=function(a)return s[63](a)end else
f=function(a,b,c,d)local e="{\"event\":\""..b.."\",\"job\":"..s[64](c)local f=#d for g=0,f-1,2 do e=e..s[65](d[g+1],d[g+2])end s[66](a,b,c,d,#e)s.call("PUBLISH",a.."events",e.."}")end end else if k<=60 then
f=function(a,b,c,d,e)local f=s[67](s[68](a,c),d)local g=c~=false and s.call("ZCARD",f.key)==0 if e==1 then s[69](f,b)elseif e==2 then s[70](f,b)else for h,i in ipairs(b)do s[71](f,i)end end if c~=false then s[61](a,c)end if c~=false and g and s[54](a,c)then s.call("RPUSH",a.."ring",c)end end else
f=function(a,b)if s[72](a)then s[73](a,b)end end end end else if k<=63 then if k<=62 then
f=function(a,b)if a=="d"then return s[55](b)and""or"dedup"end if a=="m"then return s[74](" keep extend replace throttle slide debounce short follow latest ",b)and""or"mode"end if a=="t"then return s[41](b,1,9007199254740991)and""or"dedup_ms"end if a=="w"then return s[41](b,0,9007199254740991)and""or"max_wait_ms"end if a=="l"then return s[41](b,1,2147483648)and""or"limit"end if a=="r"then return s[41](b,1,2147483648)and""or"wait_ms"end return s[55](b)and""or"alias"end else
f=function(a)local b=s.call if s[48](a.."rest")=="zset"and s[75](a,"")>s[28]()then return true end local c=s[76](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[48](a.."active")=="zset"and b("ZCARD",a.."active")>=c end end else if k<=64 then
f=function(a)local b,c=string.find(a,"^[a-~#-[ !_]*")if c==#a then return'"'..a..'"'end b,c=string.find(a,"^[ -~]*")if c==#a then return'"'..string.gsub(a,'["\\]',"\\%0")..'"'end return'"'..s[77](string.find(a,"[\128-\255]")and s[78](a)or a)..'"'end else
f=function(a,b)if b==""then return""end local c=#b>1024 and a~="result"return",\""..a.."\":"..s[64](c and string.sub(b,1,1024)or b)end end end end else if k<=69 then if k<=67 then if k<=66 then
f=function(a,b,c,d,e)local f=s.call("HMGET",a.."meta","events_bytes","events_ms")local g=f[1]if g==false or not s[41](g,65536,9007199254740991)then return end local h=a.."stream:events"local i=f[2]local j=s[28]()local k=i~=false and s[41](i,1,j)and j-tonumber(i)or 0 local l=s[79](k).."-0"local m=b=="added"or b=="deduplicated"if not m then s.call("XTRIM",h,"MINID","=",l)end local n=s.call("XREVRANGE",h,"+","-","COUNT",1)local o=#n==0 and 0 or s[80](n[1][2])local p=o+e+64 local q={"sum",s[79](p),"event",b}if c~=""then q[5]="job"q[6]=c end local r=#d for t=0,r-1,2 do local u=d[t+2]if u~=""then q[#q+1]=d[t+1]q[#q+1]=#u>1024 and d[t+1]~="result"and string.sub(u,1,1024)or u end end s.call("XADD",h,"*",unpack(q))if m then s.call("XTRIM",h,"MINID","=",l)end if math.floor(o/8192)~=math.floor(p/8192)then s[81](h,p,tonumber(g)-32768)end end else
f=function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{key=a,priority=b,steps=c,exponent=d,edge=c/2-1}end end else if k<=68 then
f=function(a,b)return b==false and a.."pending"or s[43](a,b)end else
f=function(a,b)s[82](a,b,s[83](a,-a.edge,-1,-(a.steps/4))-1,-1)end end end else if k<=71 then if k<=70 then
f=function(a,b)s[82](a,b,0,0)if s[84](a,b)then return end local c=s[83](a,a.edge,0,0)if c>0 or not s[85](a,b)then s[82](a,b,c+1,1)end end else
f=function(a,b)s[82](a,{b},s[83](a,a.edge,0,-1)+1,0)end end else if k<=72 then
f=function(a)return s[48](a.."gindex:depths")=="zset"and s[48](a.."gindex:names")=="zset"end else
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[86](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[86](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end end end end end else if k<=81 then if k<=77 then if k<=75 then if k<=74 then
f=function(a,b)return b~=""and(string.find(b," ",nil,true)or 0)-1<0 and(string.find(a," "..b.." ",nil,true)or 0)-1>=0 end else
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end end else if k<=76 then
f=function(a,b,c)return a~=false and s[41](a,0,b)and tonumber(a)or c end else
f=function(a)local b={["\8"]="\\b",["\9"]="\\t",["\10"]="\\n",["\12"]="\\f",["\13"]="\\r",['"']='\\"',["\\"]="\\\\"}local c=string.gsub(a,'[%z\1-\31"\\]',function(d)return b[d]or string.format("\\u%04x",string.byte(d))end)return c end end end else if k<=79 then if k<=78 then
f=function(a)local b,c,d={},1,#a while c<=d do local e=string.byte(a,c)local f,g,h=s[87](e)local i=c local j=e<128 if f then while i-c<f do local k=string.byte(a,i+1)if not k or k<g or k>h then break end g,h=128,191 i=i+1 end j=i-c==f end b[#b+1]=j and string.sub(a,c,i)or"\239\191\189"c=i+1 end return table.concat(b)end else
f=function(a)return string.format("%.0f",a)end end else if k<=80 then
f=function(a)return a[1]=="sum"and s[41](a[2],0,9007199254740991)and tonumber(a[2])or 0 end else
f=function(a,b,c)local d=s.call("XRANGE",a,"-","+","COUNT",200)local e=#d local f=""for g=0,e-1 do local h=d[g+1]f=h[1]if b-s[80](h[2])<=c then break end end if f~=""then s.call("XTRIM",a,"MINID","=",f)end end end end end else if k<=85 then if k<=83 then if k<=82 then
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[88](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[88](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a.key,unpack(e))e={nil,nil,nil,nil}end end end else
f=function(a,b,c,d)local e=s[88](a,b)local f=s[88](a,c)local g=b<c and s.call("ZRANGE",a.key,e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a.key,e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")return#g==0 and d or s[89](g[2],a.steps)-a.priority*a.steps end end else if k<=84 then
f=function(a,b)local c=#b local d=s[88](a,a.edge)local e=s.call("ZRANGE",a.key,d,a.priority,"BYSCORE","REV","LIMIT",0,c)for f=0,c-1 do if e[f+1]~=b[c-1-f+1]then return false end end return true end else
f=function(a,b)local c=128+#b local d=s.call("ZRANGE",a.key,a.priority,a.priority,"BYSCORE","LIMIT",0,c+1)local e=s[83](a,-1,-a.edge,-(a.steps/4))if#d>c or e+#d>=0 then return false end local f={nil,nil,nil,nil}for g,h in ipairs(b)do f["#"..h]=true end local i={nil,nil,nil,nil}for g,h in ipairs(d)do if f["#"..h]~=true then i[#i+1]=h end end for g,h in ipairs(b)do i[#i+1]=h end s[82](a,i,e+1,1)return true end end end else if k<=87 then if k<=86 then
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[41](c,0,9007199254740991)and tonumber(c)or 0 end else
f=function(a)if a>=194 and a<=223 then return 1,128,191 end if a==224 then return 2,160,191 end if a==237 then return 2,128,159 end if a>=225 and a<=239 then return 2,128,191 end if a==240 then return 3,144,191 end if a>=241 and a<=243 then return 3,128,191 end if a==244 then return 3,128,143 end return nil end end else if k<=88 then
f=function(a,b)if b==0 then return s[79](a.priority)end local c=a.priority*a.steps+math.max(-a.edge,math.min(a.edge,b))return c<0 and"-"..s[79](-c)..a.exponent or s[79](c)..a.exponent end else
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
