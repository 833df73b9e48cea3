--!df flags=allow-undeclared-keys
-- EMQ.FADD. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=a[2]local e={nil,nil,nil,nil}local f=0 while f<#b do local g=s[3](b,f)local h=#e+1 local i if b[f+1]=="child"then i=s[4](d,g,true)else i=s[5](d,g,true)end e[h]=i f=f+(2+#g)end return e end,
function(a,b)if#a~=2 then return"ERR EMQ.FADD takes 2 keys"end local c=s[6](b,0)if c~=""then return"ERR EMQ.FADD bad argument "..c end local d=a[2]if not s[7](d)or a[1]~=d.."pending"then return"ERR EMQ.FADD keys do not match the wire-4 layout"end return""end,
function(a,b)local c={nil,nil,nil,nil}local d=(a[b+2]+0)for e=0,d-1 do c[e+1]=a[b+2+e+1]end return c end,
function(a,b,c)local d=b[3+2]local e=a.."job:"..d if not s[8](d)then return s[9]("EMQKIND job id must be JOB-namespaced",c)end local f=s[10](b,3+s[11](b[3+1]))if s.call("EXISTS",e)==1 then if f~=""and not s[12](a,d,b,0,f)then return-1 end return s[13](a,d,b,0,c)end local g=s[14](b,3,"j")local h=g==""and({nil,nil,nil,nil})or s[15](a,g)if#h>0 then return s[13](a,h[1],b,{1,h[1],h[2]},c)end local i=s[14](b,3,"d")local j=i==""and({nil,nil,nil,nil})or s[15](a,i)if#j>0 and j[2]~="dead"and j[2]~="completed"then return s[13](a,j[1],b,{2,j[1]},c)end local k=s[16](a)s[17](a,b,3)if s[18](a)>0 then s[19](a,b,3,s[20](a,b,3))end local l=s[21](b)local m=f==d and""or f local n=s[22](a,b,3,s[23](a,b,0,m))do local o=1 while o<#l do s[24](a,e,b,l[o+1],m)o=o+1 end end s[25](a,d,i,s[14](b,3,"t"),g)s[26](a,k)if n=="scheduled"then s[27](a,d)end return 1 end,
function(a,b,c)local d=s.call local e=b[3]local f=a.."job:"..e if not s[8](e)then return s[9]("EMQKIND job id must be JOB-namespaced",c)end local g=1+s[11](b[2])local h=s[28](b,g)local i=s[10](b,g+3)if d("EXISTS",f)==1 then if i~=""and#h>0 and not s[12](a,e,b,h[1],i)then return-1 end local j=#h>0 and s[77](a,e,b,h,i==""and e or i)or""return j==""and 0 or s[9](j,c)end d("ZCARD",a.."awaiting")d("ZCARD",a.."ttl")if s[18](a)>0 then s[19](a,b,1,"awaiting_children")end local k=i==e and""or i local l=#h>0 and s[23](a,b,h[1],k)or({nil,nil,nil,nil})s[29](a,b,1,l,(b[1]+0))do local m=1 while m<#h do s[24](a,f,b,h[m+1],k)m=m+1 end end s[30](f..":children",s[31](a,b,g))return 1 end,
function(a,b)local c=b while c<#a do local d=s[32](a,c)and s[33](a[c+1],s[3](a,c))or"step"if d~=""then return d end c=c+(2+(a[c+2]+0))end return""end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a)return string.sub(a,1,3)=="JOB"end,
function(a,b)if b then return a end return redis.error_reply(a)end,
function(a,b)local c=#a-5 return c>=b and a[c+1]=="new"and a[c+2]or""end,
function(a)return 3+#a end,
function(a,b,c,d,e)local f=a.."job:"..b local g=s.call("HMGET",f,"parent","parent_queue","parent_as")local h=g[2]==false and""or g[2]local i=g[3]==false and b or g[3]if g[1]==c[d+1]and h==s[34](a,c[d+2])and i==e then return true end return s.call("HEXISTS",f..":parents",e==b and c[d+1]or c[d+1].."\0"..e)==1 end,
function(a,b,c,d,e)local f=s[21](c)for g,h in ipairs(f)do if c[h+1]==b then return s[9]("EMQSTATE job is its own parent",e)end end local i=s[10](c,3+s[11](c[3+1]))local j=s[77](a,b,c,f,i==""and c[3+2]or i)local k if j==""then k=d else k=s[9](j,e)end return k end,
function(a,b,c)local d=(string.find(a[b+1],c,nil,true)or 0)-1 return d<0 and""or a[b+3+d+1]end,
function(a,b)local c=s.call("GET",a.."de:"..b)if c==false or not s[35](c)then return{nil,nil,nil,nil}end local d=s.call("HGET",a.."job:"..c,"state")return d==false and({nil,nil,nil,nil})or({c,d})end,
function(a)return s.call("HEXISTS",a.."meta","paused")==0 end,
function(a,b,c)s.call("ZCARD",a.."schedule")s.call("ZCARD",a.."ttl")s[36](a,s[37](b,c))end,
function(a)return s.call("EXISTS",a.."listeners")==0 and 0 or s[38](a)end,
function(a,b,c,d)local e={"state",d,"name",s[14](b,c,"n"),"lane",s[14](b,c,"g")}e[7]="alias"e[8]=s[14](b,c,"j")s[78](a,"added",b[c+2],e)end,
function(a,b,c)return s[39](b,c)>=0 and not s[40](a,s[37](b,c))and"scheduled"or"pending"end,
function(a)local b={0}local c=#a for d=3+s[11](a[3+1]),c-1,5 do if a[d+1]=="p"then b[#b+1]=d+1 end end return b end,
function(a,b,c,d)local e=b[c+2]local f=s[39](b,c)local g=s[20](a,b,c)if g=="scheduled"then s.call("ZADD",a.."schedule",f,e)else local h=s[37](b,c)local i=s[41](s[42](a,h),true,s[14](b,c,"f")~="")s[43](a,e,h,s[44](s[45](b,c)),i)end s[46](a,b,c,g,d)if g=="pending"and f>=0 then s.call("HSET",a.."job:"..e,"due",f)end return g end,
function(a,b,c,d)local e={"parent",b[c+1]}local f=s[34](a,b[c+2])if f~=""then e[3]="parent_queue"e[4]=f end e[#e+1]="parent_policy"e[#e+1]=s[47](b[c+3])if b[c+3]=="rm"then e[#e+1]="forget"e[#e+1]="1"end if d~=""then e[#e+1]="parent_as"e[#e+1]=d end return e end,
function(a,b,c,d,e)local f=e==""and c[d+1]or c[d+1].."\0"..e s.call("HSET",b..":parents",f,s[47](c[d+3]).."\0"..s[34](a,c[d+2]))end,
function(a,b,c,d,e)if c~=""and d~=""then s.call("SET",a.."de:"..c,b,"PXAT",s[48](tonumber(d)))elseif c~=""then s.call("SET",a.."de:"..c,b)end if e~=""then s.call("SET",a.."de:"..e,b)end end,
function(a,b)local c=s.call local d=a.."wake"if not b or c("EXISTS",d)==1 or c("EXISTS",a.."pending",a.."ring")==0 then return end if c("EXISTS",a.."meta",a.."rest")>0 and s[79](a)then return end s[49](d)end,
function(a,b)local c=s.call("ZRANGE",a.."schedule",0,0)if#c>0 and c[1]==b then s[49](a.."wake")end end,
function(a,b)local c={nil,nil,nil,nil}local d=#a if b<d and a[b+1]~=""then c[1]=b end for e=b+3,d-1,5 do if a[e+1]=="p"then c[#c+1]=e+1 end end return c end,
function(a,b,c,d,e)local f=b[c+2]s.call("ZADD",a.."awaiting",s[50](),f)s[51](d,"delay",s[14](b,c,"i"),"0")s[46](a,b,c,"awaiting_children",d)s.call("SET",a.."job:"..f..":dependencies",e)end,
function(a,b)local c=#b if c>0 and c<=400 then s.call("HSET",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("HSET",a,unpack(d))d={nil,nil,nil,nil}end end end,
function(a,b,c)local d={nil,nil,nil,nil}local e=#b for f=c+3,e-1,5 do if b[f+1]=="c"then d[#d+1]=b[f+2]d[#d+1]=s[52](a,b,f+1,"",b[f+5])end end return d end,
function(a,b)return#a<=4000 and b+2<#a and s[53](a[b+2],1,#a-b-2)end,
function(a,b)if a=="child"then return#b<6 and"step"or s[54](b,6)end if a~="hold"or#b<4 then return"step"end return s[53](b[1],1,1000)and s[55](b,4)or"n"end,
function(a,b)return b==s[56](a)and""or b end,
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end local b="AzL8n0Y58m7"for c=1,11 do local d,e=string.byte(a,c+3),string.byte(b,c)if d~=e then return d<e end end return true end,
function(a,b)if b==false then s.call("ZCARD",a.."pending")else s[57](a,{b},1)end end,
function(a,b)local c=s[14](a,b,"g")local d if c==""then d=false else d=c end return d end,
function(a)local b=s.call("GET",a.."listeners")if b==false then return 0 end return s[53](b,1,9007199254740991)and tonumber(b)>s[50]()and 2 or 1 end,
function(a,b)local c=s[14](a,b,"a")if c~=""then return tonumber(c)end local d=s[14](a,b,"i")return d==""and-1 or s[48](tonumber(d))end,
function(a,b)return b~=false and s.call("SISMEMBER",a.."gordered",b)==1 end,
function(a,b,c)if b and(c or a=="lifo")then return 1 end return a==""and 0 or 2 end,
function(a,b)if b~=false and s[58](a.."gordered")=="set"and s[40](a,b)then return"fifo"end local c if s[58](a.."meta")=="hash"then c=s.call("HGET",a.."meta","order")else c=false end local d=c return d=="fifo"and"fifo"or(d=="lifo"and"lifo"or"")end,
function(a,b,c,d,e)if e~=0 then s[80](a,{b},c,d,e)elseif c==false then s.call("ZADD",a.."pending",d,b)else s[59](a,c,b,d)end end,
function(a)return a==false and 0 or tonumber(a)end,
function(a,b)local c=s[14](a,b,"p")local d if c==""then d=false else d=c end return d end,
function(a,b,c,d,e)local f={"state",d,"attempts","0","payload",b[c+3]}for g,h in ipairs(e)do f[#f+1]=h end if b[c+1]~=""then s[60](f,b,c)end local i=b[c+2]s.call("HSET",a.."job:"..i,unpack(f))local j=s[14](b,c,"x")if j~=""then s[61](a,i,s[39](b,c),j)end end,
function(a)return a=="fp"and a or"id"end,
function(a)return math.min(s[50]()+a,9007199254740991)end,
function(a)local b=s.call if b("EXISTS",a)==0 then b("LTRIM",a,0,62)b("LPUSH",a,"1")end end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a,b,c,d)if c==""or c==d then return end a[#a+1]=b a[#a+1]=c end,
function(a,b,c,d,e)local f=b[c+2]==s[56](a)and""or b[c+2]local g=b[c+3].."\0"..f if e~=""then return g.."\0"..d.."\0"..e end return d==""and g or g.."\0"..d end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a,b)local c=s[62](a,0)if c~=""then return c end local d=s[63](a,b-3,"npgoaidtjxcf")if d~=""then return d end if a[1]==a[b-2+1]then return"parent_id"end return s[64](a,b-3+s[11](a[b-3+1]),-1,a[b-2+1])end,
function(a,b)local c=s[63](a,b-3,"npgoixcf")if c~=""then return c end local d=b-3+s[11](a[b-3+1])local e=#a if d==e then return""end if d+3>e then return"parent_id"end local f=a[d+1]==""and a[d+2]==""and a[d+3]==""local g=f and""or s[62](a,d)if a[d+1]==a[b-2+1]then return"parent_id"end return g==""and s[64](a,d+3,(a[1]+0),a[b-2+1])or g end,
function(a)return string.sub(a,6,-3)end,
function(a,b,c)local d=s.call local e=#b if e==0 then return end local f={nil,nil,nil,nil}d("LLEN",a.."ring")d("ZCARD",a.."rest")for g=0,e-1,c do local h=b[g+1]local i=s[65](a,h)if f[i]~=true then f[i]=true d("SISMEMBER",a.."paused",h)d("HGET",a.."glimit",h)d("HGET",a.."gactive",h)d("ZCARD",i)end end end,
function(a)return redis.call("TYPE",a).ok end,
function(a,b,c,d)local e=s.call local f=s[65](a,b)local g=e("ZADD",f,d,c)s[81](a,b)if g==1 and e("ZCARD",f)==1 and s[66](a,b)then e("RPUSH",a.."ring",b)end end,
function(a,b,c)s[51](a,"group",s[14](b,c,"g"),"")s[51](a,"name",s[14](b,c,"n"),"default")s[51](a,"priority",s[14](b,c,"p"),"0")s[51](a,"opts",s[14](b,c,"o"),"")s[51](a,"cost",s[14](b,c,"c"),"1")s[51](a,"lifo",s[14](b,c,"f"),"")local d=s[14](b,c,"d")local e=s[14](b,c,"j")if d==""and e==""then return end a[#a+1]="dedup"a[#a+1]=d s[51](a,"alias",e,"")end,
function(a,b,c,d)local e=math.min(math.max(c,s[50]())+tonumber(d),9007199254740991)s.call("HSET",a.."job:"..b,"expires",e)s.call("ZADD",a.."ttl",e,b)end,
function(a,b)if not s[35](a[b+1])then return"parent_id"end if a[b+2]~=""and not s[67](a[b+2])then return"parent_queue"end return s[68](a[b+3])and""or"policy"end,
function(a,b,c)if b>=#a then return"shape"end local d=a[b+1]local e=#d if e>0 and s[69](d)[1]==""then return"shape"end if b+s[11](d)>#a then return"row"end if not s[35](a[b+2])then return"id"end for f=0,e-1 do local g=s[70](d,f)if(string.find(c,g,nil,true)or 0)-1<0 then return"shape"end local h=s[71](g,a[b+3+f+1])if h~=""then return h end end return""end,
function(a,b,c,d)local e=s[10](a,b)local f=e==""and#a or#a-5 if e~=""and not s[35](e)then return"child_id"end if e~=""and a[f+3]..a[f+4]..a[f+5]~=""then return"group"end local g={nil,nil,nil,nil}local h=0 if f-b>1000*5 then return"group"end for i=b,f-1,5 do local j=i+5>f and"group"or s[72](a,i,d)if j~=""then return j end if a[i+1]=="c"then if g["s:"..a[i+2]]==true then return"child_id"end g["s:"..a[i+2]]=true h=h+1 end end return(h==0 or h==c)and""or"n"end,
function(a,b)return a.."g:"..b..":pending"end,
function(a,b)return s[73](a,b)and not s[74](a,b)end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a)return a=="fp"or a=="id"or a=="co"or a=="rm"end,
function(a)local b={nil,nil,nil,nil}local c=-1 local d=#a for e=0,d-1 do local f=s[70](a,e)local g=(string.find("npgoaidmtwjklxcfr",f,nil,true)or 0)-1 if g<=c then return{""}end c=g b[e+1]=f end if(string.find(a,"ai",nil,true)or 0)-1>=0 or(string.find(a,"jk",nil,true)or 0)-1>=0 then return{""}end local h=(string.find(a,"m",nil,true)or 0)-1>=0 or(string.find(a,"t",nil,true)or 0)-1>=0 or(string.find(a,"w",nil,true)or 0)-1>=0 if h and(string.find(a,"d",nil,true)or 0)-1<0 then return{""}end return((string.find(a,"l",nil,true)or 0)-1<0 or(string.find(a,"g",nil,true)or 0)-1>=0)and b or({""})end,
function(a,b)return string.sub(a,b+1,b+1)end,
function(a,b)if a=="p"then return s[53](b,0,2097152)and""or"priority"end if a=="g"then return s[67](b)and""or"lane"end if a=="n"then return#b<=256 and""or"name"end if a=="o"then return""end if a=="a"or a=="i"then return s[53](b,0,9007199254740991)and""or"due"end if a=="x"then return s[53](b,1,9007199254740991)and""or"expire_ms"end if a=="c"then return s[53](b,1,1048576)and""or"cost"end if a=="f"then return b=="1"and""or"lifo"end return s[82](a,b)end,
function(a,b,c)local d=a[b+1]=="c"if not d and a[b+1]~="p"then return"group"end local e=d and s[75](a,b+1)or s[62](a,b+1)if e~=""then return e end if a[b+2]==c then return d and"child_id"or"parent_id"end return s[76](a[b+5])and(d or a[b+5]=="")and""or"key"end,
function(a,b)local c=s.call if c("SISMEMBER",a.."paused",b)==1 then return false end local d=c("HGET",a.."glimit",b)if d==false then return true end local e=c("HGET",a.."gactive",b)return(e==false and 0 or tonumber(e))<tonumber(d)end,
function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end,
function(a,b)if not s[35](a[b+1])then return"child_id"end if a[b+2]~=""and not s[67](a[b+2])then return"child_queue"end return s[68](a[b+3])and""or"policy"end,
function(a)return#a<=256 and(string.find(a,"\0",nil,true)or 0)-1<0 end}
setmetatable(s,{__index=function(_,k)local f if k<=96 then if k<=86 then if k<=81 then if k<=78 then if k<=77 then
f=function(a,b,c,d,e)local f=s[83](a,b,c,d,e)if#f==0 then return""end local g=s.call("HMGET",a.."job:"..b,"state","result","last_error")if g[0+1]~="completed"and g[0+1]~="dead"then return s[84](a,b,c,f,e)end s[85](a,g,c,f,e)return""end else
f=function(a,b,c,d)local e="{\"event\":\""..b.."\",\"job\":"..s[86](c)local f=#d for g=0,f-1,2 do e=e..s[87](d[g+1],d[g+2])end s[88](a,b,c,d,#e)s.call("PUBLISH",a.."events",e.."}")end end else if k<=79 then
f=function(a)return s[89](a)end else if k<=80 then
f=function(a,b,c,d,e)local f=s[90](s[91](a,c),d)local g=c~=false and s.call("ZCARD",f.key)==0 if e==1 then s[92](f,b)elseif e==2 then s[93](f,b)else for h,i in ipairs(b)do s[94](f,i)end end if c~=false then s[81](a,c)end if c~=false and g and s[66](a,c)then s.call("RPUSH",a.."ring",c)end end else
f=function(a,b)if s[95](a)then s[96](a,b)end end end end end else if k<=83 then if k<=82 then
f=function(a,b)if a=="d"then return s[67](b)and""or"dedup"end if a=="m"then return s[97](" keep extend replace throttle slide debounce short follow latest ",b)and""or"mode"end if a=="t"then return s[53](b,1,9007199254740991)and""or"dedup_ms"end if a=="w"then return s[53](b,0,9007199254740991)and""or"max_wait_ms"end if a=="l"then return s[53](b,1,2147483648)and""or"limit"end if a=="r"then return s[53](b,1,2147483648)and""or"wait_ms"end return s[67](b)and""or"alias"end else
f=function(a,b,c,d,e)local f={nil,nil,nil,nil}s.call("HLEN",a.."job:"..b..":parents")for g,h in ipairs(d)do if not s[12](a,b,c,h,e)then f[#f+1]=h end end return f end end else if k<=84 then
f=function(a,b,c,d,e)local f=a.."job:"..b if s.call("HLEN",f..":parents")+#d>1000 then return"EMQFULL parents of a job"end local g=e==b and""or e local h=s.call("HEXISTS",f,"parent")==1 for i,j in ipairs(d)do if h then s[24](a,f,c,j,g)else s.call("HSET",f,unpack(s[23](a,c,j,g)))end h=true end return""end else if k<=85 then
f=function(a,b,c,d,e)local f=s[56](a)local g={nil,nil,nil,nil}for h,i in ipairs(d)do local j=#g g[j+1]=c[i+2]==""and f or c[i+2]g[j+2]=c[i+1]g[j+3]=e g[j+4]=s[47](c[i+3])end local k={parent="",child=e,policy="id",far=g}s[98](a,s[99]())local l=b[2+1]if b[0+1]=="completed"then s[100](a,k,b[1+1])else s[101](a,k,l==false and""or l)end end else
f=function(a)local b,c=string.find(a,"^[a-~#-[ !_]*")if c==#a then return'"'..a..'"'end b,c=string.find(a,"^[ -~]*")if c==#a then return'"'..string.gsub(a,'["\\]',"\\%0")..'"'end return'"'..s[102](string.find(a,"[\128-\255]")and s[103](a)or a)..'"'end end end end end else if k<=91 then if k<=88 then if k<=87 then
f=function(a,b)if b==""then return""end local c=#b>1024 and a~="result"return",\""..a.."\":"..s[86](c and string.sub(b,1,1024)or b)end else
f=function(a,b,c,d,e)local f=s.call("HMGET",a.."meta","events_bytes","events_ms")local g=f[1]if g==false or not s[53](g,65536,9007199254740991)then return end local h=a.."stream:events"local i=f[2]local j=s[50]()local k=i~=false and s[53](i,1,j)and j-tonumber(i)or 0 local l=s[104](k).."-0"local m=b=="added"or b=="deduplicated"if not m then s.call("XTRIM",h,"MINID","=",l)end local n=s.call("XREVRANGE",h,"+","-","COUNT",1)local o=#n==0 and 0 or s[105](n[1][2])local p=o+e+64 local q={"sum",s[104](p),"event",b}if c~=""then q[5]="job"q[6]=c end local r=#d for t=0,r-1,2 do local u=d[t+2]if u~=""then q[#q+1]=d[t+1]q[#q+1]=#u>1024 and d[t+1]~="result"and string.sub(u,1,1024)or u end end s.call("XADD",h,"*",unpack(q))if m then s.call("XTRIM",h,"MINID","=",l)end if math.floor(o/8192)~=math.floor(p/8192)then s[106](h,p,tonumber(g)-32768)end end end else if k<=89 then
f=function(a)local b=s.call if s[58](a.."rest")=="zset"and s[107](a,"")>s[50]()then return true end local c=s[108](b("HGET",a.."meta","concurrency"),9007199254740991,0)return c>0 and s[58](a.."active")=="zset"and b("ZCARD",a.."active")>=c end else if k<=90 then
f=function(a,b)local c=b==0 and 1000000000000000 or(b<1000 and 1000000000000 or 1000000000)local d=b==0 and"e-15"or(b<1000 and"e-12"or"e-9")return{key=a,priority=b,steps=c,exponent=d,edge=c/2-1}end else
f=function(a,b)return b==false and a.."pending"or s[65](a,b)end end end end else if k<=93 then if k<=92 then
f=function(a,b)s[109](a,b,s[110](a,-a.edge,-1,-(a.steps/4))-1,-1)end else
f=function(a,b)s[109](a,b,0,0)if s[111](a,b)then return end local c=s[110](a,a.edge,0,0)if c>0 or not s[112](a,b)then s[109](a,b,c+1,1)end end end else if k<=94 then
f=function(a,b)s[109](a,{b},s[110](a,a.edge,0,-1)+1,0)end else if k<=95 then
f=function(a)return s[58](a.."gindex:depths")=="zset"and s[58](a.."gindex:names")=="zset"end else
f=function(a,b)local c=s.call local d=c("ZCARD",a.."g:"..b..":pending")local e=s[113](a,b)if d==e then return false end local f=a.."gindex:depths"c("ZADD",f,d,b,s[113](a,"{total}")+d-e,"{total}")if e==0 then c("ZADD",a.."gindex:names",0,b)end if d==0 then c("ZREM",f,b)c("ZREM",a.."gindex:names",b)end return true end end end end end end else if k<=106 then if k<=101 then if k<=98 then if k<=97 then
f=function(a,b)return b~=""and(string.find(b," ",nil,true)or 0)-1<0 and(string.find(a," "..b.." ",nil,true)or 0)-1>=0 end else
f=function(a,b)if b.outbox then return end b.outbox=true if s.call("LLEN",a.."flow:outbox")==0 then s.call("PUBLISH",a.."control","f")end end end else if k<=99 then
f=function()return{outbox=false,decided={nil,nil,nil,nil},read={nil,nil,nil,nil}}end else if k<=100 then
f=function(a,b,c)local d=b.far local e=#d for f=0,e-1,4 do local g=c==false and d[f+3]or c s.call("RPUSH",a.."flow:outbox",d[f+1].."\0"..d[f+2].."\0"..d[f+3].."\0"..g)end end else
f=function(a,b,c)local d=b.far local e=#d for f=0,e-1,4 do s[114](a,d,f,d[f+4],c)end end end end end else if k<=103 then if k<=102 then
f=function(a)local b={["\8"]="\\b",["\9"]="\\t",["\10"]="\\n",["\12"]="\\f",["\13"]="\\r",['"']='\\"',["\\"]="\\\\"}local c=string.gsub(a,'[%z\1-\31"\\]',function(d)return b[d]or string.format("\\u%04x",string.byte(d))end)return c end else
f=function(a)local b,c,d={},1,#a while c<=d do local e=string.byte(a,c)local f,g,h=s[115](e)local i=c local j=e<128 if f then while i-c<f do local k=string.byte(a,i+1)if not k or k<g or k>h then break end g,h=128,191 i=i+1 end j=i-c==f end b[#b+1]=j and string.sub(a,c,i)or"\239\191\189"c=i+1 end return table.concat(b)end end else if k<=104 then
f=function(a)return string.format("%.0f",a)end else if k<=105 then
f=function(a)return a[1]=="sum"and s[53](a[2],0,9007199254740991)and tonumber(a[2])or 0 end else
f=function(a,b,c)local d=s.call("XRANGE",a,"-","+","COUNT",200)local e=#d local f=""for g=0,e-1 do local h=d[g+1]f=h[1]if b-s[105](h[2])<=c then break end end if f~=""then s.call("XTRIM",a,"MINID","=",f)end end end end end end else if k<=111 then if k<=108 then if k<=107 then
f=function(a,b)local c=s.call("ZSCORE",a.."rest",b)return c==false and 0 or tonumber(c)end else
f=function(a,b,c)return a~=false and s[53](a,0,b)and tonumber(a)or c end end else if k<=109 then
f=function(a,b,c,d)local e={nil,nil,nil,nil}local f=s[116](a,c)local g=#b for h=0,g-1 do if h>0 and d~=0 then f=s[116](a,c+h*d)end e[#e+1]=f e[#e+1]=b[h+1]if#e>=400 or h==g-1 then s.call("ZADD",a.key,unpack(e))e={nil,nil,nil,nil}end end end else if k<=110 then
f=function(a,b,c,d)local e=s[116](a,b)local f=s[116](a,c)local g=b<c and s.call("ZRANGE",a.key,e,f,"BYSCORE","LIMIT",0,1,"WITHSCORES")or s.call("ZRANGE",a.key,e,f,"BYSCORE","REV","LIMIT",0,1,"WITHSCORES")return#g==0 and d or s[117](g[2],a.steps)-a.priority*a.steps end else
f=function(a,b)local c=#b local d=s[116](a,a.edge)local e=s.call("ZRANGE",a.key,d,a.priority,"BYSCORE","REV","LIMIT",0,c)for f=0,c-1 do if e[f+1]~=b[c-1-f+1]then return false end end return true end end end end else if k<=114 then if k<=112 then
f=function(a,b)local c=128+#b local d=s.call("ZRANGE",a.key,a.priority,a.priority,"BYSCORE","LIMIT",0,c+1)local e=s[110](a,-1,-a.edge,-(a.steps/4))if#d>c or e+#d>=0 then return false end local f={nil,nil,nil,nil}for g,h in ipairs(b)do f["#"..h]=true end local i={nil,nil,nil,nil}for g,h in ipairs(d)do if f["#"..h]~=true then i[#i+1]=h end end for g,h in ipairs(b)do i[#i+1]=h end s[109](a,i,e+1,1)return true end else if k<=113 then
f=function(a,b)local c=s.call("ZSCORE",a.."gindex:depths",b)return c~=false and s[53](c,0,9007199254740991)and tonumber(c)or 0 end else
f=function(a,b,c,d,e)local f="\0fail\0"..b[c+1].."\0"..b[c+2].."\0"..b[c+3]s.call("RPUSH",a.."flow:outbox",f.."\0"..d.."\0"..e)end end end else if k<=115 then
f=function(a)if a>=194 and a<=223 then return 1,128,191 end if a==224 then return 2,160,191 end if a==237 then return 2,128,159 end if a>=225 and a<=239 then return 2,128,191 end if a==240 then return 3,144,191 end if a>=241 and a<=243 then return 3,128,191 end if a==244 then return 3,128,143 end return nil end else if k<=116 then
f=function(a,b)if b==0 then return s[104](a.priority)end local c=a.priority*a.steps+math.max(-a.edge,math.min(a.edge,b))return c<0 and"-"..s[104](-c)..a.exponent or s[104](c)..a.exponent end else
f=function(a,b)return math.floor(tonumber(a)*b+0.5)end end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
