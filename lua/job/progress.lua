--!df flags=allow-undeclared-keys
-- EMQ.PROGRESS. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c=s.call local d repeat if#a~=2 then d="ERR EMQ.PROGRESS takes 2 keys"break end if#b<2 or#b>3 then d="ERR wrong number of arguments for 'EMQ.PROGRESS' command"break end if#b>2 and not (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if#a>16 or not string.find(a,"^[1-9]%d*$")then return false end if c>=1e15 and b<=1 and#a<16 then return true end local d=a+0 return d>=b and d<=c end)(b[3],0,9007199254740991)then d="ERR EMQ.PROGRESS bad argument token"break end local e=a[2]if not(string.find(e,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=e.."job:"..b[2]then d="ERR EMQ.PROGRESS keys do not match the wire-4 layout"break end d=""until true if d~=""then return redis.error_reply(d)end local e=c("HMGET",a[1],"attempts","alias")local f=e[1]local g=e[2]==false and""or",\"alias\":"..s[2](e[2])if f==false then return-1 end do local h=#b>2 if h then local i=b[3]h=not(i~="0"and f==i)end if h then return redis.error_reply("EMQSTALE progress token mismatch")end end local h=s[2](b[2])local i=s[2](b[1])c("PUBLISH",a[2].."events","{\"event\":\"progress\",\"job\":"..h..",\"progress\":"..i..g.."}")c("HSET",a[1],"progress",b[1])return 1 end,
function(a)local b,c=string.find(a,"^[a-~#-[ !_]*")if c==#a then return'"'..a..'"'end b,c=string.find(a,"^[ -~]*")if c==#a then return'"'..string.gsub(a,'["\\]',"\\%0")..'"'end do local d=string.find(a,"[\128-\255]")if d then local e do local f,g,h={},1,#a while g<=h do local i=string.byte(a,g)local j,k,l=(
function(a)if a>=194 and a<=223 then return 1,128,191 end if a==224 then return 2,160,191 end if a==237 then return 2,128,159 end if a>=225 and a<=239 then return 2,128,191 end if a==240 then return 3,144,191 end if a>=241 and a<=243 then return 3,128,191 end if a==244 then return 3,128,143 end return nil end)(i)local m=g local n=i<128 if j then while m-g<j do local o=string.byte(a,m+1)if not o or o<k or o>l then break end k,l=128,191 m=m+1 end n=m-g==j end f[#f+1]=n and string.sub(a,g,m)or"\239\191\189"g=m+1 end e=table.concat(f)end d=e end return'"'..(
function(a)local b={["\8"]="\\b",["\9"]="\\t",["\10"]="\\n",["\12"]="\\f",["\13"]="\\r",['"']='\\"',["\\"]="\\\\"}local c=string.gsub(a,'[%z\1-\31"\\]',function(d)return b[d]or string.format("\\u%04x",string.byte(d))end)return c end)(d or a)..'"'end end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
