/**
 * `FFAIL`: delivers the failure of a child to its parent. Idempotent.
 *
 * If the parent fails, it signals its own parents atomically, so no outcome is lost or duplicated.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkFfail } from "../check/flow/ffail.generated.ts";
import { isOpen } from "../logic/claim/wake.ts";
import { childFailed, REMOVED_ERROR, readParent } from "../logic/flow/parent.ts";
import { IGNORE, startNotified } from "../logic/flow/parent-links.ts";
import type { Server, TransitionReply } from "../server.ts";

/**
 * Keys: dependencies, failed, unsuccessful, row, base. Arguments: child_id, error, policy, parent_id. Returns 1, 2 if
 * it also wrote to this queue's outbox, or 0 for a no-op.
 */
export function ffail(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const refusal = checkFfail(s, keys, args);
  if (refusal !== "") return s.error(refusal);
  const base = keys[4];
  const error = args[1];
  const policy = args[2];
  const parent = args[3];
  const open = isOpen(s, base);
  const isRemoved = policy === IGNORE && error === REMOVED_ERROR;
  readParent(s, base, parent, args[0], isRemoved ? "removed" : "failed", policy, error, startNotified());
  return childFailed(s, base, parent, args[0], error, policy, isRemoved, open);
}
