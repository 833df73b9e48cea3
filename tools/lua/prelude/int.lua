--- Whether text is a canonical decimal integer from min to max, where max is not negative. It also accepts the exponent
--- form of old stored values (src/protocol/stored-integer.ts).
local function int(text, min, max)
    if text == "0" then return min <= 0 end
    if text == "1" then return min <= 1 and max >= 1 end
    if text == "2" then return min <= 2 and max >= 2 end
    if #text > 16 then return false end
    if string.find(text, "^[1-9]%d*$") then
        -- Parsing costs as much as the search, and the length often shows that a number is within bounds.
        if min <= 1 and (max >= 1e9 and #text < 10 or max >= 1e15 and #text < 16) then return true end
    elseif #text < 4 or not string.find(text, "^[1-9]%.?%d*e%+%d%d?$") or text % 1e8 ~= 0 then
        return false
    end
    local number = text + 0
    return number >= min and number <= max
end
