--!df flags=allow-undeclared-keys
-- EMQ.GPAUSE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local S,T,s=redis.call s={
function(a,b)local c if#a~=2 and(#a~=3 or string.sub(a[3],-2)~="}:")then c="ERR EMQ.GPAUSE takes 2 keys"elseif#b~=1 then c="ERR wrong number of arguments for 'EMQ.GPAUSE' command"else local d=b[1]if not(#d>=1 and#d<=256)or string.find(d,"[{}%z]")then c="ERR EMQ.GPAUSE bad argument group"else local e=string.sub(a[1],1,-7)if string.find(e,"^emq:{[^{}%z]*}:$")==nil or a[1]~=e.."paused"or a[2]~=e.."ring"then c="ERR EMQ.GPAUSE keys do not match the wire-4 layout"else d=false local f=2 while f<#a do if a[f+1]~=e then c="ERR EMQ.GPAUSE keys do not match the wire-4 layout"d=true break end f=f+1 end if not d then c=""end end end end if c~=""then return redis.error_reply(c)end local d=string.sub(a[1],1,-7)if S("SISMEMBER",d.."paused",b[1])==1 then return 1 end if S("SCARD",d.."paused")>=100000 then return redis.error_reply("EMQFULL settings of lanes")end;(
function(a,b)local c=redis.acl_check_cmd local d=a=="COPY"or a=="DEL"or a=="RENAME"if c and(not(d and c(a,b,b))and(d or not c(a,b,"0","0")))then error(redis.error_reply("NOPERM This call needs "..a.." on "..b..", and has changed nothing."))end end)("SADD",d.."paused")if#a==2 then S("LREM",d.."ring",0,b[1])else (
function(a,b,c)local d=a.."ring"local e=S("LLEN",d)if e>=1024 and (
function(a,b)local c=S("ZSCORE",a.."rest",b)return c and string.sub(c,1,1)=="-"and S("ZREM",a.."rest",b)==1 end)(a,b)and c>0 then return end local f=S("LREM",d,c,b)if e==1024 then (
function(a,b)local c=a.."rest"local d={nil,nil,nil,nil}local e={nil,nil,nil,nil}local f=true while f and#e<b and#d-#e<100 do local g=b-#e local h=S("ZRANGE",c,"-inf","-1","BYSCORE","LIMIT",#d,g)local i=#h>0 and S("EXISTS",a.."paused",a.."glimit")>0 for j,k in ipairs(h)do d[#d+1]=k if S("EXISTS",a.."g:"..k..":pending")==1 and(not i or (
function(a,b)if S("SISMEMBER",a.."paused",b)==1 then return false end local c=S("HGET",a.."glimit",b)if not c then return true end local d=S("HGET",a.."gactive",b)return(not d and 0 or tonumber(d))<tonumber(c)end)(a,k))then e[#e+1]=k end end f=#h==g end;(
function(a,b)if#b>400 then for c,d in ipairs((
function(a)local b={nil,nil,nil,nil}local c=#a local d={nil,nil,nil,nil}for e=0,c-1 do d[#d+1]=a[e+1]if#d>=400 or e==c-1 then b[#b+1]=d d={nil,nil,nil,nil}end end return b end)(b))do S("ZREM",a,unpack(d))end elseif#b>0 then S("ZREM",a,unpack(b))end end)(c,d)if#e>0 then (
function(a,b,c,d)a=a.."ring"if c==0 and d==#b and d<=400 then return S("RPUSH",a,unpack(b))end local e=0 for f=c+1,d do e=S("RPUSH",a,b[f])end return e end)(a,e,0,#e)end return#e end)(a,f)end end)(d,b[1],0)end S("SADD",d.."paused",b[1])return 1 end}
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
