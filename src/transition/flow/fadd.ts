/**
 * `FADD`: runs several `CHILD` and `HOLD` calls in one queue.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkFadd } from "../check/flow/fadd.generated.ts";
import { stepValues } from "../logic/flow/flow-steps.ts";
import type { Server, TransitionReply } from "../server.ts";
import { addChild } from "./child.ts";
import { addParentJob } from "./hold.ts";

/** Keys: pending, base. Arguments: steps. Returns the reply of each step, or its error as a string. */
export function fadd(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkFadd(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[1];
  const replies: TransitionReply[] = [];
  let at = 0;
  while (at < args.length) {
    const values = stepValues(s, args, at);
    replies[replies.length] =
      args[at] === "child" ? addChild(s, base, values, true) : addParentJob(s, base, values, true);
    at += 2 + values.length;
  }
  return replies;
}
