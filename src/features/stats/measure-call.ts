/** Sends `MEASURE`, whose arguments must name the server's current minute and hour. */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { pendingKey } from "../../transition/store/keys.ts";

/** One try each for the caller's estimate, the corrected time, and a minute that ended meanwhile. */
const TRIES_MAX = 3;

/** Returns the names of the minute and the hour that contain a time. */
export function periodsAt(ms: number): [minute: Bytes, hour: Bytes] {
  return [`m${Math.floor(ms / 60_000)}`, `h${Math.floor(ms / 3_600_000)}`];
}

/** Adds pairs of counter and amount, given an estimate of the server time. Returns the server time. */
export async function sendMeasure(
  engine: Pick<Engine, "act">,
  base: Bytes,
  pairs: Bytes[],
  estimate: number,
): Promise<number> {
  let now = estimate;
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const periods = periodsAt(now);
    now = Number(await engine.act("MEASURE", [base, pendingKey(base)], [...periods, ...pairs]));
    if (periodsAt(now)[0] === periods[0]) break;
  }
  return now;
}
