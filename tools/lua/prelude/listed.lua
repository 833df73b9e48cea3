--- The fields of a hash, or none if the server rejects the read. An error arrives as a table without items.
--- Asking the ACL first keeps the refusal out of the server's ACL log.
local function listed(key)
    local check = redis.acl_check_cmd
    return check and not check("HKEYS", key) and {} or redis.pcall("HKEYS", key)
end
