--- Whether the caller's ACL allows a command that takes two keys. A server that cannot tell, such as Redis 6.2, passes.
local function permits(command, key)
    local check = redis.acl_check_cmd
    return not check or check(command, key, key)
end
