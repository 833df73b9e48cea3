--- The used percentage of `maxmemory`, or 0 if there is none or the server rejects `INFO`. As for that limit, the
--- buffers for replicas and the append-only file do not count.
local function fullness()
    local info = redis.pcall("INFO", "memory")
    if type(info) ~= "string" then
        return 0
    end
    local most = tonumber(string.match(info, "\nmaxmemory:(%d+)")) or 0
    local used = tonumber(string.match(info, "\nused_memory:(%d+)")) or 0
    local buffers = tonumber(string.match(info, "\nmem_not_counted_for_evict:(%d+)")) or 0
    return most > 0 and math.floor((used - buffers) * 100 / most) or 0
end
