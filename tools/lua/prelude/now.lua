--- Reads the server's clock in whole Unix milliseconds. Callers use `s.instant` once it is set.
local function now()
    local clock = redis.call("TIME")
    s.instant = clock[1] * 1000 + math.floor(clock[2] / 1000)
    return s.instant
end
