/**
 * `FCLEAR`: removes delivered signals from the outbox by value.
 *
 * Also removes undeliverable signals. Matching by value makes concurrent relays safe.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkFclear } from "../check/flow/fclear.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { badSignalsKey } from "../store/keys.ts";

/** How many of the newest undeliverable signals to keep. */
const BAD_MAX = 1000;

/** Keys: outbox, base. Arguments: mode, signals. Returns how many were removed. */
export function fclear(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkFclear(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const bad = badSignalsKey(keys[1]);
  const isBad = args[0] === "bad";
  const stop = args.length;
  let removed = 0;
  if (isBad) call("LLEN", bad);
  for (let i = 1; i < stop; i += 1) {
    if (call("LREM", keys[0], 1, args[i]) === 1) {
      removed += 1;
      if (isBad) call("RPUSH", bad, args[i]);
    }
  }
  if (isBad) call("LTRIM", bad, -BAD_MAX, -1);
  return removed;
}
