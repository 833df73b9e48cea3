--- Adds to a hash field and returns the sum, or 0 if the server rejects that. `redis.pcall` would bypass the linker's
--- number formatting.
-- @inline
local function increment(key, field, amount)
    local isAdded, sum = pcall(s.call, "HINCRBY", key, field, amount)
    return isAdded and sum or 0
end
