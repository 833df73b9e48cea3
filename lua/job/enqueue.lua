--!df flags=allow-undeclared-keys
-- EMQ.ENQUEUE. Generated from src/transition/. Keys, arguments and replies are in spec/.
local s s={call=redis.call,instant=false,
function(a,b)local c repeat if#a~=2 then c="ERR EMQ.ENQUEUE takes 2 keys"break end if#b~=2 then c="ERR wrong number of arguments for 'EMQ.ENQUEUE' command"break end local d=string.sub(a[2],1,-8)if not(string.find(d,"^emq:{[^{}%z]*}:$")~=nil)or a[1]~=d.."job:"..b[1]or a[2]~=d.."pending"then c="ERR EMQ.ENQUEUE keys do not match the wire-4 layout"break end c=""until true if c~=""then return redis.error_reply(c)end local d=b[1]if not(string.sub(d,1,3)=="JOB")then return redis.error_reply("EMQKIND job id must be JOB-namespaced")end local e=s.call if e("EXISTS",a[1])==1 then return 0 end e("ZADD",a[2],0,d)e("HSET",a[1],"state","pending","attempts","0","payload",b[2])return 1 end}
if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end
return s[1](KEYS,ARGV)
