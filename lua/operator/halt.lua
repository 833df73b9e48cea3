--!df flags=allow-undeclared-keys
-- EMQ.HALT. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={n=nil,n=nil,n=nil,n=nil,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.HALT takes 2 keys"break end if#b~=4 then c="ERR wrong number of arguments for 'EMQ.HALT' command"break end local d=b[1]if not(#d>=1 and#d<=256)or string.find(d,"[{}%z]")then c="ERR EMQ.HALT bad argument holder"break end if b[2]~=""then d=b[2]if not(#d>=1 and#d<=256)or string.find(d,"[{}%z]")then c="ERR EMQ.HALT bad argument group"break end end if b[3]~=""then d=b[3]if not(#d>=1 and#d<=256)or string.find(d,"[{}%z]")then c="ERR EMQ.HALT bad argument tag"break end end if b[4]~="on"and b[4]~="off"then c="ERR EMQ.HALT bad argument halted"break end d=a[2]if string.find(d,"^emq:{[^{}%z]*}:$")==nil or a[1]~=d.."halts"then c="ERR EMQ.HALT keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end if b[2]==""and b[3]==""then return redis.error_reply("ERR EMQ.HALT bad argument tag")end a=a[2]c=b[1].."\0"..b[2].."\0"..b[3]b=b[4]=="on"if b then local d=S("ZSCORE",a.."halts",c)local e=S("ZCOUNT",a.."halts",(T or s[2]())+1,"+inf")local f if d and math.floor(tonumber(d)*1+0.5)>(T or s[2]())then f=e-1 else f=e end if f>=1000 then return redis.error_reply("EMQFULL halts")end end local d=S("ZRANGEBYSCORE",a.."halts",0,0,"LIMIT",0,1)d=#d==0 and""or d[1]local e if d==""then e=0 else local f=a.."pending"local g=S("ZSCORE",f,d)if g then e=S("ZCOUNT",f,"-inf",g)g=e-S("ZCOUNT",f,g,g)while e-g>1 do local h=math.floor((g+e)/2)local i=S("ZRANGE",f,h,h)[1]local j=s[3](d,0,7)-s[3](i,0,7)if j<0 or j==0 and s[3](d,7,14)<s[3](i,7,14)then e=h else g=h end end else e=0 end end S("ZCARD",a.."rest")S("ZCARD",a.."gbackoff");(
function(a,b)local c=redis.acl_check_cmd local d=a=="COPY"or a=="DEL"or a=="RENAME"if c and(not(d and c(a,b,b))and(d or not c(a,b,"0","0")))then error(redis.error_reply("NOPERM This call needs "..a.." on "..b..", and has changed nothing."))end end)("PEXPIRE",a.."halts")local f=false local g=S("HEXISTS",a.."meta","paused")~=1 S("ZREM",a.."halts",c)local h=a.."halts"local i=T or s[2]()if S("ZCOUNT",h,1,i)~=0 then (
function(a,b)if#b>400 then for c,d in ipairs((
function(a)local b={nil,nil,nil,nil}local c=#a local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=a[e+1]if#d>=400 or e==c-1 then b[#b+1]=d d={nil,nil,nil,nil}end end return b end)(b))do S("ZREM",a,unpack(d))end elseif#b>0 then S("ZREM",a,unpack(b))end end)(h,S("ZRANGEBYSCORE",h,0,i,"LIMIT",0,1001))end if not b or e<=10000 then S("ZREM",a.."halts",d)end if b then S("ZADD",a.."halts",(T or s[2]())+2000,c)S("PEXPIRE",a.."halts",4000)else local j=S("ZRANGEBYSCORE",a.."gbackoff","0","0","LIMIT",0,1000)for k,l in ipairs(j)do if (
function(a,b)local c=S("ZSCORE",a.."rest",b)return not c and 0 or tonumber(c)end)(a,l)>(T or s[2]())then S("ZREM",a.."rest",l)S("ZADD",a.."rest",T or s[2](),l)end end b=#j>0 end if g then f=true end if f then (
function(a)a=a.."wake"if S("EXISTS",a)==0 then S("LTRIM",a,0,62)S("LPUSH",a,"1")end end)(a)end return 1 end,
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end,
__index=function(s,k)local f
f=function(a,b,c)local d=0 for e=b,c-1 do d=d*62+((string.find("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz",string.sub(a,e+1,e+1),nil,true)or 0)-1)end return d end s[k]=f return f end}setmetatable(s,s)
local v=redis.REDIS_VERSION_NUM or 0
if v>=0x70100 and v<=0x70204 and(redis.VALKEY_VERSION_NUM or 0)<0x80000 then S=function(...)local a={...}
for i=2,#a do if type(a[i])=="number"then a[i]=string.format("%.17g",a[i])end end return redis.call(unpack(a))end end
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
S=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
