/**
 * Validates trailing pairs of job ID and fencing token.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { LEASES_PER_CALL_MAX } from "../../protocol/shared-values.ts";
import { NUMBER_MAX } from "../bound.ts";
import { EXTENDM_LEASE } from "../positions.generated.ts";
import type { Server } from "../server.ts";

/** The name of the first invalid argument from position `from` on, empty when all pairs are well formed. */
export function badPair(s: Server, args: Bytes[], from: number): Bytes {
  const stop = args.length;
  if (stop - from > LEASES_PER_CALL_MAX * 2) return "id";
  let at = from;
  while (at < stop) {
    if (at + 1 >= stop || !s.int(args[at + EXTENDM_LEASE.token], 0, NUMBER_MAX)) return "token";
    at += 2;
  }
  return "";
}
