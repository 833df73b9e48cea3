/** Random orders that meet an error which only a deploy can end. */

import { Draw } from "../../runner/draw.ts";
import { PACKING_PLACES } from "../packing.ts";

export const MINUTE_MS = 60_000;
const MISTAKES = [
  "no store",
  "timestamp",
  "rate",
  "lane conflict",
  "idempotencyKey",
  "count of lanes",
  "transform",
] as const;
const REACTIONS = ["rejection", "rejection with a cause", "own error"] as const;
const PLACES = [...PACKING_PLACES, "between steps"] as const;

export interface Program {
  readonly seed: number;
  readonly mistake: (typeof MISTAKES)[number] | "lost part";
  /** What a workflow throws instead, after it has caught the error of a lost part. */
  readonly reaction: (typeof REACTIONS)[number] | undefined;
  /** Where the order does the work that has the mistake, between its charge and its shipment. */
  readonly place: (typeof PLACES)[number];
  /** How many of the user's own errors have the refusal as their cause. */
  readonly wrappers: number;
  readonly ifExhausted: "block" | "dead" | undefined;
  readonly hasVersion: boolean;
  readonly workerAttempts: number;
  /** The `attempts` of the step or the plain job that does the work. */
  readonly ownAttempts: number | undefined;
  /** The times for which the mistake stays. After each, new workers take over with the same code. */
  readonly waitsMs: readonly number[];
  readonly ending: "deploy" | "cancellation";
}

export function generateProgram(seed: number): Program {
  const draw = new Draw(seed, MINUTE_MS);
  const place = draw.oneOf(...PLACES);
  const mistake = draw.chance(0.3) ? "lost part" : draw.oneOf(...MISTAKES);
  const canReact = mistake === "lost part" && place !== "called job" && place !== "child";
  return {
    seed,
    mistake,
    reaction: canReact && draw.chance(0.75) ? draw.oneOf(...REACTIONS) : undefined,
    place,
    wrappers: draw.int(0, 2),
    ifExhausted: draw.oneOf("block", "dead", undefined),
    hasVersion: draw.chance(),
    workerAttempts: draw.int(1, 4),
    ownAttempts: place !== "between steps" && draw.chance(0.3) ? draw.int(1, 3) : undefined,
    // The longest wait outlasts the 22 hours of automatic retries.
    waitsMs: draw.times(1, 3, (at) => (at === 0 && draw.chance(0.15) ? draw.ms(1500, 1800) : draw.ms(2, 90))),
    ending: draw.chance(0.75) ? "deploy" : "cancellation",
  };
}
