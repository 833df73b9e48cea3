--!df flags=allow-undeclared-keys
-- EMQ.EXAMINE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s[2](a,b)if c~=""then return redis.error_reply(c)end local d=#b if d>1000+3 then return redis.error_reply("ERR EMQ.EXAMINE bad argument id")end local e=a[2]local f={nil,nil,nil,nil}local g={left=1000}for h=3,d-1 do f[#f+1]=s[3](e,b[h+1],b[1],g)end local i=b[1]==""and({nil,nil,nil,nil})or s[4](e,b[1],b[3])local j=b[2]==""and({nil,nil,nil,nil})or s[5](e,b[2])return{s[6](),i,j,f}end,
function(a,b)if#a~=2 then return"ERR EMQ.EXAMINE takes 2 keys"end if#b<3 then return"ERR wrong number of arguments for 'EMQ.EXAMINE' command"end if b[1]~=""and not s[7](b[1])then return"ERR EMQ.EXAMINE bad argument lane"end if b[2]~=""and not s[7](b[2])then return"ERR EMQ.EXAMINE bad argument dedup"end if not s[8](b[3],0,1)then return"ERR EMQ.EXAMINE bad argument count"end local c=a[2]if not s[9](c)or a[1]~=c.."pending"then return"ERR EMQ.EXAMINE keys do not match the wire-4 layout"end return""end,
function(a,b,c,d)local e=s.call local f=a.."job:"..b local g={nil,nil,nil,nil}local h={nil,nil,nil,nil}local i={nil,nil,nil,nil}local j={nil,nil,nil,nil}local k={nil,nil,nil,nil}local l=false if s[10](b)then h=e("HKEYS",f)if#h>0 then g=e("HMGET",f,"state","attempts","group","priority","owner","stalled","deferred","finished_at","wait","held","due","expires","cost")l=g[3]j=s[11](a,f)k=s[12](f,d)else i=s[13](f)end end local m={e("ZSCORE",a.."pending",b),e("ZSCORE",a.."active",b),e("ZSCORE",a.."schedule",b),e("ZSCORE",a.."dead",b),e("ZSCORE",a.."completed",b),false,false,e("ZSCORE",a.."expiry",b),e("ZSCORE",a.."awaiting",b),e("ZSCORE",a.."ttl",b)}if l~=false and s[7](l)then m[6]=e("ZSCORE",s[14](a,l),b)end if c~=""and c~=l then m[7]=e("ZSCORE",s[14](a,c),b)end return{g,h,m,i,j,k}end,
function(a,b,c)local d=s.call local e=-1 if c=="1"then e=s[15](a,b)end return{d("ZCARD",s[14](a,b)),d("SISMEMBER",a.."paused",b),d("HGET",a.."glimit",b),d("HGET",a.."gactive",b),d("HGET",a.."gweight",b),d("SISMEMBER",a.."gordered",b),s[16](a,b),e,s[17](a,b)}end,
function(a,b)local c=s.call local d=a.."de:"..b local e=c("GET",d)if e==false then return{nil,nil,nil,nil}end local f=s[10](e)and c("EXISTS",a.."job:"..e)or 0 local g=c("PTTL",d)>=0 and 1 or 0 return{e,f,g}end,
function()if s.instant==false then local a=redis.call("TIME")s.instant=a[1]*1000+math.floor(a[2]/1000)end return s.instant end,
function(a)return#a>=1 and#a<=256 and not string.find(a,"[{}%z]")end,
function(a,b,c)local d if a=="0"then d=0 elseif a=="1"then d=1 elseif#a>16 or not string.find(a,"^[1-9]%d*$")then return false else d=a+0 end return d>=b and d<=c end,
function(a)return string.find(a,"^emq:{[^{}%z]*}:$")~=nil end,
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end local b="AzL8n0Y58m7"for c=1,11 do local d,e=string.byte(a,c+3),string.byte(b,c)if d~=e then return d<e end end return true end,
function(a,b)local c=s.call("HGET",b,"follows")if c==false then return{nil,nil,nil,nil}end return s[10](c)and s.call("HMGET",a.."job:"..c,"state","next")or({false,false})end,
function(a,b)local c=s.call local d=c("GET",a..":dependencies")if d==false then return{nil,nil,nil,nil}end local e=c("HLEN",a..":children")if e>b.left then return{d,-1,e}end b.left=b.left-e return{d,s[19](a),e}end,
function(a)local b=s.call local c={nil,nil,nil,nil}for d,e in ipairs(({"logs","lock","dependencies","processed","failed","unsuccessful","children","parents","steps","sent"}))do if b("EXISTS",a..":"..e)==1 then c[#c+1]=e end end if b("PTTL",a..":result")==-1 then c[#c+1]="result"end return c end,
function(a,b)return a.."g:"..b..":pending"end,
function(a,b)local c=s.call local d=a.."active"if c("ZCARD",d)>1000 then return-1 end local e=0 for f,g in ipairs(c("ZRANGE",d,0,-1))do if s[10](g)then local h=c("HMGET",a.."job:"..g,"group","state")if h[1]==b and h[2]=="active"then e=e+1 end end end return e end,
function(a,b)return#s.call("LPOS",a.."ring",b,"COUNT",2)end,
function(a,b)if not s[18](a,b)then return 0 end return s.call("HEXISTS",a.."rate","m"..b)==1 and 1 or 2 end,
function(a,b)return s.call("ZSCORE",a.."rest",b)~=false end}
setmetatable(s,{__index=function(_,k)local f if k<=19 then
f=function(a)local b=s.call local c={nil,nil,nil,nil}for d,e in ipairs(b("HKEYS",a..":processed"))do c["c:"..e]=true end for d,e in ipairs(b("HKEYS",a..":unsuccessful"))do c["c:"..e]=true end local f=b("HGETALL",a..":children")local g=#f local h=0 for i=0,g-1,2 do if not s[20](f[i+2])and c["c:"..f[i+1]]~=true then h=h+1 end end return h end else if k<=20 then
f=function(a)return a~=false and s[21](a,0)=="-"end else
f=function(a,b)return string.sub(a,b+1,b+1)end end end s[k]=f return f end})
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
