--- Deletes a hash field, and returns whether the server has accepted that.
local function unset(key, field)
    return (pcall(s.call, "HDEL", key, field))
end
