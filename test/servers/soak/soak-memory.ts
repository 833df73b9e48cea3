/** Measures the server memory that must stay flat in a soak: everything but jobs that are unfinished or dead. */

import type { TestServer } from "../../support/server/start-server.ts";

const SCRIPT = `
local bytes = 0
for _, key in ipairs(redis.call("KEYS", "*")) do
  local row = string.match(key, "^(.*:job:%w+)")
  local state = row and redis.call("HGET", row, "state")
  if state == "completed" or not (state or string.find(key, ":dead$")) then
    bytes = bytes + (redis.call("MEMORY", "USAGE", key, "SAMPLES", 0) or 0)
  end
end
return bytes`;

export async function retainedBytes(server: TestServer): Promise<number> {
  return Number(await server.command("EVAL", SCRIPT, "0"));
}
