--- The bytes from one zero-based index up to another.
local function between(text, from, to)
    return string.sub(text, from + 1, to)
end
