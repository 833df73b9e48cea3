/** A limiter's limits as its workers report them while jobs wait. Operators have no `Limiter` to ask. */

import type { Engine } from "../../core/engine/engine.ts";
import { durationText } from "../../core/support/duration-text.ts";
import type { RateLimitAlgorithm } from "../../core/support/rate.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { RATE_ARGUMENTS } from "../../protocol/shared-values.ts";
import { PERMIT_KEY } from "../../transition/positions.generated.ts";
import { limiterKeys, lineOf } from "./limiter-keys.ts";

/** The limits of a `Limiter`, and what is left of them. */
export interface ReportedLimits {
  readonly concurrency: number | undefined;
  readonly rates: readonly {
    readonly max: number;
    /** In ms. */
    readonly duration: number;
    readonly algorithm: RateLimitAlgorithm;
    readonly burst: number | undefined;
    /** The units that calls can take now. */
    readonly remaining: number;
  }[];
}

/** The concurrency, and then four words for each rate limit. */
const STORED = /^\d+(?: \d+ \d+ (?:window|sliding|bucket) \d+){0,8}$/;

/** Returns the limits as command arguments, or none if they are missing or malformed. */
export async function readLimitWords(engine: Engine, name: string, key: string | undefined): Promise<Bytes[]> {
  const usage = limiterKeys(lineOf(name, key))[PERMIT_KEY.usage] ?? "";
  const stored = await engine.command(["HGET", usage, "limits"]);
  return typeof stored === "string" && STORED.test(stored) ? stored.split(" ") : [];
}

/** Combines the reply of {@link readLimitWords} with the units that are left of each rate limit. */
export function limitsOf([concurrency, ...words]: readonly Bytes[], left: readonly number[]): ReportedLimits {
  const rates = left.map((remaining, at) => {
    const [max, duration, way, burst] = words.slice(at * RATE_ARGUMENTS);
    const algorithm = way as RateLimitAlgorithm;
    return { max: Number(max), duration: Number(duration), algorithm, burst: Number(burst) || undefined, remaining };
  });
  return { concurrency: Number(concurrency) || undefined, rates };
}

/** For example `5 at once (0 free), 100 per 1m (40 left)`. */
export function limitsText({ concurrency, rates }: ReportedLimits, held: number): string {
  const parts = rates.map(({ max, duration, burst, remaining }) => {
    const bucket = burst === undefined ? "" : ` in bursts of ${burst}`;
    return `${max} per ${durationText(duration)}${bucket} (${remaining} left)`;
  });
  if (concurrency !== undefined) parts.unshift(`${concurrency} at once (${Math.max(0, concurrency - held)} free)`);
  return parts.join(", ");
}
