/**
 * `FCLEAR`: removes delivered signals from the signal list by value.
 *
 * Also removes undeliverable signals. Matching by value makes concurrent relays safe.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkFclear } from "../check/flow/fclear.generated.ts";
import { FCLEAR_ARG, FCLEAR_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import {
  keepUndeliverable,
  removeFlowSignal,
  trimUndeliverable,
  typeCheckUndeliverable,
} from "../store/flows/signal-list.ts";

/** Keys: outbox, base. Arguments: mode, signals. Returns how many were removed. */
export function fclear(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkFclear(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[FCLEAR_KEY.base];
  const isBad = args[FCLEAR_ARG.mode] === "bad";
  const stop = args.length;
  let removed = 0;
  if (isBad) typeCheckUndeliverable(s, base);
  for (let i = FCLEAR_ARG.rest; i < stop; i += 1) {
    if (removeFlowSignal(s, base, args[i])) {
      removed += 1;
      if (isBad) keepUndeliverable(s, base, args[i]);
    }
  }
  if (isBad) trimUndeliverable(s, base);
  return removed;
}
