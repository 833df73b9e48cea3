--- Removes a member from a sorted set, unless the server rejects that.
local function discard(key, member)
    redis.pcall("ZREM", key, member)
end
