--!df flags=allow-undeclared-keys
-- EMQ.TPRUNE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)if#a~=2 then return redis.error_reply("ERR EMQ.TPRUNE takes 2 keys")elseif#b~=1 then return redis.error_reply("ERR wrong number of arguments for 'EMQ.TPRUNE' command")elseif (
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end)(b[1],1,50)then local c=a[1]if string.find(c,"^emq:{[^{}%z]*}:$")==nil or a[2]~=c.."pending"then return redis.error_reply("ERR EMQ.TPRUNE keys do not match the wire-4 layout")end else return redis.error_reply("ERR EMQ.TPRUNE bad argument run_length")end a=a[1]if S("HEXISTS",a.."meta","paused")==1 then return{0,0}end b=b[1]+0 local c=s[2](a.."gindex:tags",b)local d=s[2](a.."gindex:untagged",b)local e={nil,nil,nil,nil}for f,g in ipairs(c)do b=string.find(g,"\0",nil,true)or 0 local h=string.sub(g,b+1,#g)local i=b>0 and s[3](h)if i then local j=S("HGET",a.."job:"..h,"tags")i=j or""end h=i or""if h==""or string.find("\0"..h,"\0"..string.sub(g,1,b),nil,true)==nil then e[#e+1]=g end end;s[4](a.."gindex:tags",e)b=#e local f={nil,nil,nil,nil}for g,h in ipairs(d)do local i=string.sub(h,2,#h)if string.sub(h,1,1)=="\0"and s[3](i)then local j=S("HMGET",a.."job:"..i,"state","tags")if not j[1]or j[2]then f[#f+1]=h end end end;s[4](a.."gindex:untagged",f)return{#c+#d,b+#f}end,
function(a,b)local c=S("ZCARD",a)if c==0 then return{nil,nil,nil,nil}end local d=math.ceil(c/10)if d<=b then return S("ZRANGE",a,0,10*b-1)end local e=d-b+1 local f={nil,nil,nil,nil}for g=(T or s[5]())-math.floor((T or s[5]())/e)*e,c-1,d do for h,i in ipairs(S("ZRANGE",a,g,g+b-1))do f[#f+1]=i end end return f end,
function(a)if#a~=14 or not string.find(a,"^[A-Z][A-Z][A-Z][0-9A-Za-z]+$")then return false end for b=1,11 do local c=string.byte(a,b+3)local d=string.byte("AzL8n0Y58m7",b)if c~=d then return c<d end end return true end,
function(a,b)if#b>400 then for c,d in ipairs((
function(a)local b={nil,nil,nil,nil}local c=#a local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=a[e+1]if#d>=400 or e==c-1 then b[#b+1]=d d={nil,nil,nil,nil}end end return b end)(b))do S("ZREM",a,unpack(d))end elseif#b>0 then S("ZREM",a,unpack(b))end end,
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end}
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
