--- Raises unless the caller's ACL allows a command on a key. A server that cannot tell, such as Redis 6.2, passes.
--- `DEL` takes only keys; the other commands that are checked accept two further arguments.
local function demand(command, key)
    local check = redis.acl_check_cmd
    if check and not (command == "DEL" and check(command, key) or command ~= "DEL" and check(command, key, "0", "0")) then
        error(redis.error_reply("NOPERM This call needs " .. command .. " on " .. key .. ", and has changed nothing."))
    end
end
