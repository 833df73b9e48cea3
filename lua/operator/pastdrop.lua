--!df flags=allow-undeclared-keys
-- EMQ.PASTDROP. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={n=nil,n=nil,n=nil,n=nil,
function(a,b)if#a~=2 then return redis.error_reply("ERR EMQ.PASTDROP takes 2 keys")elseif#b~=2 then return redis.error_reply("ERR wrong number of arguments for 'EMQ.PASTDROP' command")elseif s[2](b[1],1,250)then local c=a[2]if string.find(c,"^emq:{[^{}%z]*}:$")==nil or a[1]~=c.."past:state"then return redis.error_reply("ERR EMQ.PASTDROP keys do not match the wire-4 layout")end else return redis.error_reply("ERR EMQ.PASTDROP bad argument count")end a=a[2]local c=b[1]+0 b=b[2]local d=S("ZRANGE",a.."past:waiting",0,c)if#d<c or d[c]~=b then return 0 else local e={nil,nil,nil,nil}local f={nil,nil,nil,nil}local g={nil,nil,nil,nil}b=0 for h=1,c do local i=d[h]local j=a.."past:job:"..string.sub(i,1,16)g[#g+1]=j if string.sub(i,17,17)=="+"then for k,l in ipairs({"logs","dependencies","processed","failed","unsuccessful","children","parents","steps","sent","states"})do g[#g+1]=j..":"..l end end b=b+tonumber(string.sub(i,18,(string.find(i," ",nil,true)or 0)-1))e[#e+1]=i j=(string.find(i,"\0",nil,true)or 0)-1 local k=string.sub(i,(string.find(i,"\n",nil,true)or 0)+1,j)local l=string.sub(i,j+2,#i)f[#f+1]=l.."\0"..i if k~=""then f[#f+1]=k.."\0"..i end end;(
function(a,b)local c=#b if c>0 and c<=400 then return S(a,unpack(b))end local d=0 if c>0 then for e,f in ipairs(s[7](b))do d=d+S(a,unpack(f))end end return d end)("UNLINK",g);s[3](a.."past:names",f);s[3](a.."past:waiting",e)c=#d>c and d[c+1]or""if c==""then s[4](a,"since","")else d=string.find(c,"@",nil,true)or 0 e=(string.find(c,"\n",nil,true)or 0)-1;s[4](a,"since",string.sub(c,d+1,e))end if c==""then s[4](a,"bytes","")else local h,i=pcall(S,"HINCRBY",(
function(a)return a.."past:state"end)(a),"bytes",0-b)end end local e=S("HMGET",a.."past:state","bound","required","bytes","since")S("DEL",a.."past:behind")if e[1]and e[2]=="1"then local f=s[5](e[3],0)local g=s[5](e[1],0)b=(T or s[6]())-s[5](e[4],T or s[6]())if f>=g then c="full"else c=b>=10000 and"late"or""end if c~=""then S("HSET",a.."past:behind","lag",c)end end return 1 end,
function(a,b,c)if a=="0"then return b<=0 end if a=="1"then return b<=1 and c>=1 end if a=="2"then return b<=2 and c>=2 end if#a>16 then return false end if string.find(a,"^[1-9]%d*$")then if b<=1 and(c>=1e9 and#a<10 or c>=1e15 and#a<16)then return true end elseif#a<4 or not string.find(a,"^[1-9]%.?%d*e%+%d%d?$")or a%1e8~=0 then return false end a=a+0 return a>=b and a<=c end,
function(a,b)if#b>400 then for c,d in ipairs(s[7](b))do S("ZREM",a,unpack(d))end elseif#b>0 then S("ZREM",a,unpack(b))end end,
function(a,b,c)S("HDEL",a.."past:state",b)if c~=""then S("HSET",a.."past:state",b,c)end end,
function(a,b)return a and s[2](a,0,9007199254740991)and tonumber(a)or b end,
function()local a=redis.call("TIME")T=a[1]*1000+math.floor(a[2]/1000)return T end,
__index=function(s,k)local f
f=function(a)local b={nil,nil,nil,nil}local c=#a local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=a[e+1]if#d>=400 or e==c-1 then b[#b+1]=d d={nil,nil,nil,nil}end end return b end s[k]=f return f end}setmetatable(s,s)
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
