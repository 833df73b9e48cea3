--- Renames a key, and returns whether the server has accepted that.
local function rename(from, to)
    return (pcall(s.call, "RENAME", from, to))
end
