--- A key's type. TYPE returns a status reply, which Lua receives as a table.
local function holds(key)
    return redis.call("TYPE", key).ok
end
