--!df flags=allow-undeclared-keys
-- EMQ.EXPECT. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=s.call local e=a[1]local f=a[2]local g=b[2]local h=d("HMGET",e,"attempts","state")if h[1]==false then return-1 end if g~=""and not s[3](h[1],g)then return redis.error_reply("EMQSTALE expect token mismatch")end if g~=""and h[2]~="active"then return redis.error_reply("EMQSTATE job is not active")end if g==""and h[2]~="awaiting_children"then return(h[2]=="dead"or h[2]=="completed")and 0 or s[4](e,b)end local i=#b if d("HLEN",e..":children")+(i-2)/5>10000 then return redis.error_reply("EMQFULL children of a job")end local j=s[5](d("GET",e..":dependencies"))d("HLEN",e..":processed")d("HLEN",e..":unsuccessful")local k={nil,nil,nil,nil}for l=2,i-1,5 do local m=s[6](f,e,b,l)if m>0 then k[#k+1]=b[l+1]end if m==2 then j=j+1 end end d("SET",e..":dependencies",j)return k end,
function(a,b)if#a~=2 then return"ERR EMQ.EXPECT takes 2 keys"end if#b<2 then return"ERR wrong number of arguments for 'EMQ.EXPECT' command"end local c=s[7](b,2)if c~=""then return"ERR EMQ.EXPECT bad argument "..c end local d=a[2]if not s[8](d)or a[1]~=d.."job:"..b[1]then return"ERR EMQ.EXPECT keys do not match the wire-4 layout"end return""end,
function(a,b)return b~="0"and a==b end,
function(a,b)local c=s.call local d={nil,nil,nil,nil}do local e=2 while e<#b do local f=b[e+1]local g=c("HGET",a..":children",f)local h=g~=false and not s[9](g)for i,j in ipairs({"processed","unsuccessful","failed"})do if h and c("HEXISTS",a..":"..j,f)==1 then h=false end end if h then d[#d+1]=f end e=e+5 end end return d end,
function(a)return a~=false and s[10](a,0,9007199254740991)and tonumber(a)or 0 end,
function(a,b,c,d)local e=s.call local f=c[d+1]local g=c[d+3]local h=b..":children"local i=e("HGET",h,f)if s[9](i)then return 0 end local j=e("HEXISTS",b..":unsuccessful",f)==1 local k=j or e("HEXISTS",b..":processed",f)==1 if i==false and j and g=="rm"then e("HDEL",b..":unsuccessful",f)local l=s[11](a,c,d,c[d+4],c[d+5])e("HSET",h,f,"-"..string.sub(l,3))return 0 end if i==false or c[d+4]~=""then e("HSET",h,f,s[11](a,c,d,c[d+4],c[d+5]))end if i==false and j and g=="co"then e("HSET",b,"eager","1")end if k then return 0 end return i==false and 2 or 1 end,
function(a,b)local c=#a if a[b]~=""and not s[10](a[b],0,9007199254740991)then return"token"end if c==b or c-b>1000*5 then return"group"end for d=b,c-1,5 do if d+5>c then return"group"end local e=s[12](a,d)if e~=""then return e end if a[d+1]==a[b-2+1]then return"child_id"end if a[d+4]~=""and not s[13](a[d+4])then return"job_id"end if not s[14](a[d+5])then return"key"end end return""end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a)return a~=false and s[15](a,0)=="-"end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a,b,c,d,e)local f=b[c+2]==s[16](a)and""or b[c+2]local g=b[c+3].."\0"..f if e~=""then return g.."\0"..d.."\0"..e end return d==""and g or g.."\0"..d end,
function(a,b)if not s[13](a[b+1])then return"child_id"end if a[b+2]~=""and not s[17](a[b+2])then return"child_queue"end return s[18](a[b+3])and""or"policy"end,
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end local b="AzL8n0Y58m7"for c=1,11 do local d,e=string.byte(a,c+3),string.byte(b,c)if d~=e then return d<e end end return true end,
function(a)return#a<=256 and(string.find(a,"\0",nil,true)or 0)-1<0 end,
function(a,b)return string.sub(a,b+1,b+1)end,
function(a)return string.sub(a,6,-3)end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a)return a=="fp"or a=="id"or a=="co"or a=="rm"end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
