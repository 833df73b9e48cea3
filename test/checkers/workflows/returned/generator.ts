/** Random orders in which one function returns a failure, or something that resembles one. */

import { Draw } from "../../runner/draw.ts";
import { PACKING_PLACES } from "../packing.ts";

const MINUTE_MS = 60_000;
const PLACES = ["handler", ...PACKING_PLACES, "undo"] as const;

export interface Program {
  readonly seed: number;
  /** A number is the status of a `Response`. */
  readonly value: "error" | "unrecoverable" | "snooze" | number;
  /** The function that returns it. An undo runs because the order is rejected, and any other before its shipment. */
  readonly place: (typeof PLACES)[number];
  readonly isAsync: boolean;
  /** Whether the order's charge, which comes first, has a refund. */
  readonly hasUndo: boolean;
  readonly ifExhausted: "block" | "dead" | undefined;
  readonly workerAttempts: number;
  /** The `attempts` of the step or the plain job that returns the value. */
  readonly ownAttempts: number | undefined;
  /** Whether those are in the definition of the plain job, and not in the call. */
  readonly areAttemptsDefined: boolean;
  /** The times for which the function returns the value. After each, new workers take over. */
  readonly waitsMs: readonly number[];
  readonly ending: "repair" | "cancellation";
}

export function generateProgram(seed: number): Program {
  const draw = new Draw(seed, MINUTE_MS);
  const place = draw.oneOf(...PLACES);
  return {
    seed,
    value: draw.oneOf("error", "error", "unrecoverable", "snooze", 200, 303, 399, 400, 404, 410, 429, 503),
    place,
    isAsync: draw.chance(),
    hasUndo: draw.chance(0.75),
    ifExhausted: draw.oneOf("block", "dead", undefined),
    workerAttempts: draw.int(1, 4),
    ownAttempts: draw.chance(0.4) ? draw.int(1, 3) : undefined,
    // The longest wait outlasts the 22 hours of automatic retries.
    waitsMs: draw.times(1, 2, (at) => (at === 0 && draw.chance(0.1) ? draw.ms(1500, 1800) : draw.ms(5, 60))),
    ending: place === "undo" || draw.chance(0.7) ? "repair" : "cancellation",
    areAttemptsDefined: (place === "called job" || place === "child") && draw.chance(),
  };
}
