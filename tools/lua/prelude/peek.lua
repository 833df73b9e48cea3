--- A hash field, or an empty string if it is missing or the server rejects the read. An error arrives as a table.
local function peek(key, field)
    local value = redis.pcall("HGET", key, field)
    return type(value) == "string" and value or ""
end
