--- Whether the caller's ACL allows LSET on a list. Servers before Redis 7 cannot tell, so the answer there is no.
local function settable(key)
    return redis.acl_check_cmd ~= nil and redis.acl_check_cmd("LSET", key, "0", "")
end
