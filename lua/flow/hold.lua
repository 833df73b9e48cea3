--!df flags=allow-undeclared-keys
-- EMQ.HOLD. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end return s[3](a[3],b,false)end,
function(a,b)if#a~=3 then return"ERR EMQ.HOLD takes 3 keys"end if#b<4 then return"ERR wrong number of arguments for 'EMQ.HOLD' command"end if not s[4](b[1],1,1000)then return"ERR EMQ.HOLD bad argument n"end local c=s[5](b,4)if c~=""then return"ERR EMQ.HOLD bad argument "..c end local d=a[3]if not s[6](d)or a[1]~=d.."job:"..b[3]or a[2]~=d.."pending"then return"ERR EMQ.HOLD keys do not match the wire-4 layout"end return""end,
function(a,b,c)local d=s.call local e=b[3]local f=a.."job:"..e if not s[7](e)then return s[8]("EMQKIND job id must be JOB-namespaced",c)end local g=1+s[9](b[2])local h=s[10](b,g)local i=s[11](b,g+3)if d("EXISTS",f)==1 then if i~=""and#h>0 and not s[12](a,e,b,h[1],i)then return-1 end local j=#h>0 and s[45](a,e,b,h,i==""and e or i)or""return j==""and 0 or s[8](j,c)end d("ZCARD",a.."awaiting")d("ZCARD",a.."ttl")if s[13](a)>0 then s[14](a,b,1,"awaiting_children")end local k=i==e and""or i local l=#h>0 and s[15](a,b,h[1],k)or({nil,nil,nil,nil})s[16](a,b,1,l,(b[1]+0))do local m=1 while m<#h do s[17](a,f,b,h[m+1],k)m=m+1 end end s[18](f..":children",s[19](a,b,g))return 1 end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a,b)local c=s[20](a,b-3,"npgoixcf")if c~=""then return c end local d=b-3+s[9](a[b-3+1])local e=#a if d==e then return""end if d+3>e then return"parent_id"end local f=a[d+1]==""and a[d+2]==""and a[d+3]==""local g=f and""or s[21](a,d)if a[d+1]==a[b-2+1]then return"parent_id"end return g==""and s[22](a,d+3,(a[1]+0),a[b-2+1])or g end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a)return string.sub(a,1,3)=="JOB"end,
function(a,b)if b then return a end return redis.error_reply(a)end,
function(a)return 3+#a end,
function(a,b)local c={nil,nil,nil,nil}local d=#a if b<d and a[b+1]~=""then c[1]=b end for e=b+3,d-1,5 do if a[e+1]=="p"then c[#c+1]=e+1 end end return c end,
function(a,b)local c=#a-5 return c>=b and a[c+1]=="new"and a[c+2]or""end,
function(a,b,c,d,e)local f=a.."job:"..b local g=s.call("HMGET",f,"parent","parent_queue","parent_as")local h=g[2]==false and""or g[2]local i=g[3]==false and b or g[3]if g[1]==c[d+1]and h==s[23](a,c[d+2])and i==e then return true end return s.call("HEXISTS",f..":parents",e==b and c[d+1]or c[d+1].."\0"..e)==1 end,
function(a)return s.call("EXISTS",a.."listeners")==0 and 0 or s[24](a)end,
function(a,b,c,d)local e={"state",d,"name",s[25](b,c,"n"),"lane",s[25](b,c,"g")}e[7]="alias"e[8]=s[25](b,c,"j")s[46](a,"added",b[c+2],e)end,
function(a,b,c,d)local e={"parent",b[c+1]}local f=s[23](a,b[c+2])if f~=""then e[3]="parent_queue"e[4]=f end e[#e+1]="parent_policy"e[#e+1]=s[26](b[c+3])if b[c+3]=="rm"then e[#e+1]="forget"e[#e+1]="1"end if d~=""then e[#e+1]="parent_as"e[#e+1]=d end return e end,
function(a,b,c,d,e)local f=b[c+2]s.call("ZADD",a.."awaiting",s[27](),f)s[28](d,"delay",s[25](b,c,"i"),"0")s[29](a,b,c,"awaiting_children",d)s.call("SET",a.."job:"..f..":dependencies",e)end,
function(a,b,c,d,e)local f=e==""and c[d+1]or c[d+1].."\0"..e s.call("HSET",b..":parents",f,s[26](c[d+3]).."\0"..s[23](a,c[d+2]))end,
function(a,b)local c=#b if c>0 and c<=400 then s.call("HSET",a,unpack(b))return end local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=b[e+1]if#d>=400 or e==c-1 then s.call("HSET",a,unpack(d))d={nil,nil,nil,nil}end end end,
function(a,b,c)local d={nil,nil,nil,nil}local e=#b for f=c+3,e-1,5 do if b[f+1]=="c"then d[#d+1]=b[f+2]d[#d+1]=s[30](a,b,f+1,"",b[f+5])end end return d end,
function(a,b,c)if b>=#a then return"shape"end local d=a[b+1]local e=#d if e>0 and s[31](d)[1]==""then return"shape"end if b+s[9](d)>#a then return"row"end if not s[32](a[b+2])then return"id"end for f=0,e-1 do local g=s[33](d,f)if(string.find(c,g,nil,true)or 0)-1<0 then return"shape"end local h=s[34](g,a[b+3+f+1])if h~=""then return h end end return""end,
function(a,b)if not s[32](a[b+1])then return"parent_id"end if a[b+2]~=""and not s[35](a[b+2])then return"parent_queue"end return s[36](a[b+3])and""or"policy"end,
function(a,b,c,d)local e=s[11](a,b)local f=e==""and#a or#a-5 if e~=""and not s[32](e)then return"child_id"end if e~=""and a[f+3]..a[f+4]..a[f+5]~=""then return"group"end local g={nil,nil,nil,nil}local h=0 if f-b>1000*5 then return"group"end for i=b,f-1,5 do local j=i+5>f and"group"or s[37](a,i,d)if j~=""then return j end if a[i+1]=="c"then if g["s:"..a[i+2]]==true then return"child_id"end g["s:"..a[i+2]]=true h=h+1 end end return(h==0 or h==c)and""or"n"end,
function(a,b)return b==s[38](a)and""or b end,
function(a)local b=s.call("GET",a.."listeners")if b==false then return 0 end return s[4](b,1,9007199254740991)and tonumber(b)>s[27]()and 2 or 1 end,
function(a,b,c)local d=(string.find(a[b+1],c,nil,true)or 0)-1 return d<0 and""or a[b+3+d+1]end,
function(a)return a=="fp"and a or"id"end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a,b,c,d)if c==""or c==d then return end a[#a+1]=b a[#a+1]=c end,
function(a,b,c,d,e)local f={"state",d,"attempts","0","payload",b[c+3]}for g,h in ipairs(e)do f[#f+1]=h end if b[c+1]~=""then s[39](f,b,c)end local i=b[c+2]s.call("HSET",a.."job:"..i,unpack(f))local j=s[25](b,c,"x")if j~=""then s[40](a,i,s[41](b,c),j)end end,
function(a,b,c,d,e)local f=b[c+2]==s[38](a)and""or b[c+2]local g=b[c+3].."\0"..f if e~=""then return g.."\0"..d.."\0"..e end return d==""and g or g.."\0"..d end,
function(a)local b={nil,nil,nil,nil}local c=-1 local d=#a for e=0,d-1 do local f=s[33](a,e)local g=(string.find("npgoaidmtwjklxcfr",f,nil,true)or 0)-1 if g<=c then return{""}end c=g b[e+1]=f end if(string.find(a,"ai",nil,true)or 0)-1>=0 or(string.find(a,"jk",nil,true)or 0)-1>=0 then return{""}end local h=(string.find(a,"m",nil,true)or 0)-1>=0 or(string.find(a,"t",nil,true)or 0)-1>=0 or(string.find(a,"w",nil,true)or 0)-1>=0 if h and(string.find(a,"d",nil,true)or 0)-1<0 then return{""}end return((string.find(a,"l",nil,true)or 0)-1<0 or(string.find(a,"g",nil,true)or 0)-1>=0)and b or({""})end,
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end local b="AzL8n0Y58m7"for c=1,11 do local d,e=string.byte(a,c+3),string.byte(b,c)if d~=e then return d<e end end return true end,
function(a,b)return string.sub(a,b+1,b+1)end,
function(a,b)if a=="p"then return s[4](b,0,2097152)and""or"priority"end if a=="g"then return s[35](b)and""or"lane"end if a=="n"then return#b<=256 and""or"name"end if a=="o"then return""end if a=="a"or a=="i"then return s[4](b,0,9007199254740991)and""or"due"end if a=="x"then return s[4](b,1,9007199254740991)and""or"expire_ms"end if a=="c"then return s[4](b,1,1048576)and""or"cost"end if a=="f"then return b=="1"and""or"lifo"end return s[47](a,b)end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a)return a=="fp"or a=="id"or a=="co"or a=="rm"end,
function(a,b,c)local d=a[b+1]=="c"if not d and a[b+1]~="p"then return"group"end local e=d and s[42](a,b+1)or s[21](a,b+1)if e~=""then return e end if a[b+2]==c then return d and"child_id"or"parent_id"end return s[43](a[b+5])and(d or a[b+5]=="")and""or"key"end,
function(a)return string.sub(a,6,-3)end,
function(a,b,c)s[28](a,"group",s[25](b,c,"g"),"")s[28](a,"name",s[25](b,c,"n"),"default")s[28](a,"priority",s[25](b,c,"p"),"0")s[28](a,"opts",s[25](b,c,"o"),"")s[28](a,"cost",s[25](b,c,"c"),"1")s[28](a,"lifo",s[25](b,c,"f"),"")local d=s[25](b,c,"d")local e=s[25](b,c,"j")if d==""and e==""then return end a[#a+1]="dedup"a[#a+1]=d s[28](a,"alias",e,"")end,
function(a,b,c,d)local e=math.min(math.max(c,s[27]())+tonumber(d),9007199254740991)s.call("HSET",a.."job:"..b,"expires",e)s.call("ZADD",a.."ttl",e,b)end,
function(a,b)local c=s[25](a,b,"a")if c~=""then return tonumber(c)end local d=s[25](a,b,"i")return d==""and-1 or s[44](tonumber(d))end,
function(a,b)if not s[32](a[b+1])then return"child_id"end if a[b+2]~=""and not s[35](a[b+2])then return"child_queue"end return s[36](a[b+3])and""or"policy"end,
function(a)return#a<=256 and(string.find(a,"\0",nil,true)or 0)-1<0 end,
function(a)return math.min(s[27]()+a,9007199254740991)end}
setmetatable(s,{__index=function(_,k)local f if k<=54 then if k<=49 then if k<=46 then if k<=45 then
f=function(a,b,c,d,e)local f=s[48](a,b,c,d,e)if#f==0 then return""end local g=s.call("HMGET",a.."job:"..b,"state","result","last_error")if g[0+1]~="completed"and g[0+1]~="dead"then return s[49](a,b,c,f,e)end s[50](a,g,c,f,e)return""end else
f=function(a,b,c,d)local e="{\"event\":\""..b.."\",\"job\":"..s[51](c)local f=#d for g=0,f-1,2 do e=e..s[52](d[g+1],d[g+2])end s[53](a,b,c,d,#e)s.call("PUBLISH",a.."events",e.."}")end end else if k<=47 then
f=function(a,b)if a=="d"then return s[35](b)and""or"dedup"end if a=="m"then return s[54](" keep extend replace throttle slide debounce short follow latest ",b)and""or"mode"end if a=="t"then return s[4](b,1,9007199254740991)and""or"dedup_ms"end if a=="w"then return s[4](b,0,9007199254740991)and""or"max_wait_ms"end if a=="l"then return s[4](b,1,2147483648)and""or"limit"end if a=="r"then return s[4](b,1,2147483648)and""or"wait_ms"end return s[35](b)and""or"alias"end else if k<=48 then
f=function(a,b,c,d,e)local f={nil,nil,nil,nil}s.call("HLEN",a.."job:"..b..":parents")for g,h in ipairs(d)do if not s[12](a,b,c,h,e)then f[#f+1]=h end end return f end else
f=function(a,b,c,d,e)local f=a.."job:"..b if s.call("HLEN",f..":parents")+#d>1000 then return"EMQFULL parents of a job"end local g=e==b and""or e local h=s.call("HEXISTS",f,"parent")==1 for i,j in ipairs(d)do if h then s[17](a,f,c,j,g)else s.call("HSET",f,unpack(s[15](a,c,j,g)))end h=true end return""end end end end else if k<=51 then if k<=50 then
f=function(a,b,c,d,e)local f=s[38](a)local g={nil,nil,nil,nil}for h,i in ipairs(d)do local j=#g g[j+1]=c[i+2]==""and f or c[i+2]g[j+2]=c[i+1]g[j+3]=e g[j+4]=s[26](c[i+3])end local k={parent="",child=e,policy="id",far=g}s[55](a,s[56]())local l=b[2+1]if b[0+1]=="completed"then s[57](a,k,b[1+1])else s[58](a,k,l==false and""or l)end end else
f=function(a)local b,c=string.find(a,"^[a-~#-[ !_]*")if c==#a then return'"'..a..'"'end b,c=string.find(a,"^[ -~]*")if c==#a then return'"'..string.gsub(a,'["\\]',"\\%0")..'"'end return'"'..s[59](string.find(a,"[\128-\255]")and s[60](a)or a)..'"'end end else if k<=52 then
f=function(a,b)if b==""then return""end local c=#b>1024 and a~="result"return",\""..a.."\":"..s[51](c and string.sub(b,1,1024)or b)end else if k<=53 then
f=function(a,b,c,d,e)local f=s.call("HMGET",a.."meta","events_bytes","events_ms")local g=f[1]if g==false or not s[4](g,65536,9007199254740991)then return end local h=a.."stream:events"local i=f[2]local j=s[27]()local k=i~=false and s[4](i,1,j)and j-tonumber(i)or 0 local l=s[61](k).."-0"local m=b=="added"or b=="deduplicated"if not m then s.call("XTRIM",h,"MINID","=",l)end local n=s.call("XREVRANGE",h,"+","-","COUNT",1)local o=#n==0 and 0 or s[62](n[1][2])local p=o+e+64 local q={"sum",s[61](p),"event",b}if c~=""then q[5]="job"q[6]=c end local r=#d for t=0,r-1,2 do local u=d[t+2]if u~=""then q[#q+1]=d[t+1]q[#q+1]=#u>1024 and d[t+1]~="result"and string.sub(u,1,1024)or u end end s.call("XADD",h,"*",unpack(q))if m then s.call("XTRIM",h,"MINID","=",l)end if math.floor(o/8192)~=math.floor(p/8192)then s[63](h,p,tonumber(g)-32768)end end else
f=function(a,b)return b~=""and(string.find(b," ",nil,true)or 0)-1<0 and(string.find(a," "..b.." ",nil,true)or 0)-1>=0 end end end end end else if k<=59 then if k<=56 then if k<=55 then
f=function(a,b)if b.outbox then return end b.outbox=true if s.call("LLEN",a.."flow:outbox")==0 then s.call("PUBLISH",a.."control","f")end end else
f=function()return{outbox=false,decided={nil,nil,nil,nil},read={nil,nil,nil,nil}}end end else if k<=57 then
f=function(a,b,c)local d=b.far local e=#d for f=0,e-1,4 do local g=c==false and d[f+3]or c s.call("RPUSH",a.."flow:outbox",d[f+1].."\0"..d[f+2].."\0"..d[f+3].."\0"..g)end end else if k<=58 then
f=function(a,b,c)local d=b.far local e=#d for f=0,e-1,4 do s[64](a,d,f,d[f+4],c)end end else
f=function(a)local b={["\8"]="\\b",["\9"]="\\t",["\10"]="\\n",["\12"]="\\f",["\13"]="\\r",['"']='\\"',["\\"]="\\\\"}local c=string.gsub(a,'[%z\1-\31"\\]',function(d)return b[d]or string.format("\\u%04x",string.byte(d))end)return c end end end end else if k<=62 then if k<=60 then
f=function(a)local b,c,d={},1,#a while c<=d do local e=string.byte(a,c)local f,g,h=s[65](e)local i=c local j=e<128 if f then while i-c<f do local k=string.byte(a,i+1)if not k or k<g or k>h then break end g,h=128,191 i=i+1 end j=i-c==f end b[#b+1]=j and string.sub(a,c,i)or"\239\191\189"c=i+1 end return table.concat(b)end else if k<=61 then
f=function(a)return string.format("%.0f",a)end else
f=function(a)return a[1]=="sum"and s[4](a[2],0,9007199254740991)and tonumber(a[2])or 0 end end end else if k<=63 then
f=function(a,b,c)local d=s.call("XRANGE",a,"-","+","COUNT",200)local e=#d local f=""for g=0,e-1 do local h=d[g+1]f=h[1]if b-s[62](h[2])<=c then break end end if f~=""then s.call("XTRIM",a,"MINID","=",f)end end else if k<=64 then
f=function(a,b,c,d,e)local f="\0fail\0"..b[c+1].."\0"..b[c+2].."\0"..b[c+3]s.call("RPUSH",a.."flow:outbox",f.."\0"..d.."\0"..e)end else
f=function(a)if a>=194 and a<=223 then return 1,128,191 end if a==224 then return 2,160,191 end if a==237 then return 2,128,159 end if a>=225 and a<=239 then return 2,128,191 end if a==240 then return 3,144,191 end if a>=241 and a<=243 then return 3,128,191 end if a==244 then return 3,128,143 end return nil end end end end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
