/**
 * `RESULT`: returns a job's outcome, or marks an unfinished job so that its outcome is stored for the caller.
 *
 * The deadline only increases, so callers need no coordination. Deletes before writing, so that it works at
 * `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkResult } from "../check/job/result.generated.ts";
import { waitedUntil } from "../logic/finish/result.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: row, base. Arguments: id, wait_ms. Returns the state and the outcome, empty where there is none. */
export function result(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const refusal = checkResult(s, keys, args);
  if (refusal !== "") return s.error(refusal);
  const call = s.call;
  const fields = call("HMGET", keys[0], "state", "wait", "result", "last_error");
  const state = fields[0];
  if (state === false) {
    const left = call("GET", `${keys[1]}job:${args[0]}:result`);
    return ["absent", left === false ? "" : left];
  }
  if (state === "completed") return [state, fields[2] === false ? "c" : `r${fields[2]}`];
  if (state === "dead") return [state, `k${fields[3] === false ? "" : fields[3]}`];
  const ms = s.num(args[1]);
  if (ms > 0) {
    const until = waitedUntil(s, fields[1], ms);
    call("HDEL", keys[0], "wait");
    call("HSET", keys[0], "wait", until);
  }
  return [state, ""];
}
