--- The byte at a zero-based index.
local function char(text, index)
    return string.sub(text, index + 1, index + 1)
end
