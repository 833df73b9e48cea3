--- Whether the stored protocol version is 3. A cluster node or an ACL may reject the read, which means no.
local function shared()
    local version = redis.pcall("GET", "{emq}:version")
    return type(version) == "string" and string.sub(version, 1, 9) == "echomq:3."
end
