/**
 * Extracts acknowledged jobs from `TURN` arguments (spec/job/turn.json). They are the only trace of a completed job
 * that is not retained.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { turnRuns } from "../../protocol/turn-runs.ts";

/** Letters of argument groups that acknowledge nothing. */
const NO_SETTLEMENTS = "wvtnpqhseiyxoj";

/** A requested acknowledgement. Only the keyspace shows whether it succeeded. */
export interface RequestedSettlement {
  readonly op: string;
  readonly id: Bytes;
}

/** Returns a `TURN`'s acknowledgements in order, stopping at malformed input. */
export function requestedSettlements(args: readonly Bytes[]): RequestedSettlement[] {
  const requested: RequestedSettlement[] = [];
  for (const { op, from, past, width } of turnRuns(args)) {
    if (NO_SETTLEMENTS.includes(op)) continue;
    for (let at = from + 2; at < past; at += width) requested.push({ op, id: args[at] ?? "" });
  }
  return requested;
}
