--- Raises unless the caller's ACL allows a command on a key. A server that cannot tell, such as Redis 6.2, passes.
--- `COPY`, `DEL` and `RENAME` take only keys; the other checked commands accept two further arguments.
local function demand(command, key)
    local check = redis.acl_check_cmd
    local isOnKeys = command == "COPY" or command == "DEL" or command == "RENAME"
    if check and not (isOnKeys and check(command, key, key) or not isOnKeys and check(command, key, "0", "0")) then
        error(redis.error_reply("NOPERM This call needs " .. command .. " on " .. key .. ", and has changed nothing."))
    end
end
