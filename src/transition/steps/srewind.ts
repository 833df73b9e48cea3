/**
 * `SREWIND`: chooses the step from which a finished job's next manual retry continues.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkSrewind } from "../check/steps/srewind.generated.ts";
import { hasStarted } from "../logic/steps/journal.ts";
import type { Server, TransitionReply } from "../server.ts";
import { stepsKey } from "../store/keys.ts";

/** Positions in the job's fields. */
const STATE = 0;
const STEPS = 1;

/** Keys: row, base. Arguments: id, state, step or empty. Returns `ok`, `gone`, `wrong_state` or `no_step`. */
export function srewind(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkSrewind(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const journal = stepsKey(keys[0]);
  const step = args[2];
  const fields = s.call("HMGET", keys[0], "state", "steps");
  if (fields[STATE] === false) return "gone";
  if (fields[STATE] !== args[1]) return "wrong_state";
  if (step !== "" && (!hasStarted(fields[STEPS]) || s.call("HEXISTS", journal, `s:${step}`) === 0)) return "no_step";
  s.call("HDEL", journal, "from");
  if (step !== "") s.call("HSET", journal, "from", step);
  return "ok";
}
