--- Adds to a hash field and returns the sum, or 0 if the server rejects that.
local function increment(key, field, amount)
    local sum = redis.pcall("HINCRBY", key, field, amount)
    return type(sum) == "number" and sum or 0
end
