/** `TAKE`: registers a worker, promotes due jobs and claims. It is a `TURN` without runs to encode. */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkTake } from "../check/job/take.generated.ts";
import { badPresence } from "../logic/claim/presence.ts";
import { TAKE_ARG, TAKE_KEY, TURN_ARG } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { TURN_LETTER_PREFETCH, TURN_LETTER_REGISTER } from "../spec-names.generated.ts";
import { keysOfTurn } from "../store/command-keys.ts";
import { turn } from "./turn.ts";

/** Keys: base, pending. Arguments: worker, lease_ms, want, optionally concurrency and names. */
export function take(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkTake(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[TAKE_KEY.base];
  const concurrency = args.length > TAKE_ARG.concurrency ? args[TAKE_ARG.concurrency] : "1";
  const names = args.length > TAKE_ARG.names ? args[TAKE_ARG.names] : "null";

  // The `p` run asks for no prefetch, but makes the claim record its start time.
  const turnArgs: Bytes[] = [
    args[TAKE_ARG.worker],
    args[TAKE_ARG.leaseMs],
    args[TAKE_ARG.want],
    TURN_LETTER_REGISTER,
    "1",
    "1000",
    concurrency,
    names,
    TURN_LETTER_PREFETCH,
    "1",
    "0",
    "0",
  ];
  if (badPresence(s, turnArgs, TURN_ARG.rest, false) !== "") return s.error("ERR EMQ.TAKE bad argument names");
  return turn(s, keysOfTurn(base), turnArgs);
}
