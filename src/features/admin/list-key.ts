/** Maps a state and an optional lane to the sorted set that lists those jobs. */

import { assertLane } from "../../core/support/option-check.ts";
import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { laneKey } from "../../transition/store/keys.ts";
import type { QueueKeys } from "../command/queue-keys.ts";
import { LISTED, type ListedState } from "../command/state-names.ts";

/** Builds the `invalid_option` error for an option that selects jobs. */
export function badOption(option: string, value: unknown, why: string): EchoMQError {
  return new EchoMQError("invalid_option", `${option} ${quote(value)} ${why}`, { details: { option, value } });
}

/** Returns the key of a state's jobs, or of one lane's pending jobs. Throws `invalid_option` or `invalid_lane`. */
export function listKey(keys: QueueKeys, state: ListedState, lane: string | undefined): Bytes {
  if (lane === undefined) return keys.base + LISTED[state];
  if (state !== "pending") throw badOption("lane", lane, `applies only to pending jobs, not ${state} jobs`);
  assertLane(lane);
  return laneKey(keys.base, bytesOf(lane));
}
