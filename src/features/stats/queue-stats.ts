/** Reads the statistics that workers have stored, as totals, a time series and a breakdown by job name. */

import type { Engine } from "../../core/engine/engine.ts";
import { type DurationInput, durationMs } from "../../core/support/duration.ts";
import { assertKnownOptions } from "../../core/support/option-check.ts";
import { type Bytes, textOf } from "../../protocol/bytes.ts";
import { metricsMinutesKey } from "../../transition/store/keys.ts";
import { badOption } from "../admin/list-key.ts";
import { pairsOf } from "../command/command-reply.ts";
import { readEach } from "../command/job-place.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { readServerNow } from "../command/server-clock.ts";
import { countersOf, JobCounters, type JobStats } from "./job-counters.ts";

/** Selects statistics. */
export interface StatsOptions {
  /** How far to look back, up to 8 days. Default one hour. */
  readonly last?: DurationInput | undefined;
  /** Default `minute` up to 3 hours, which is how long minutes are kept, and `hour` beyond. */
  readonly step?: "minute" | "hour" | undefined;
  /** Counts only jobs of this name. */
  readonly name?: string | undefined;
}

/** A queue's statistics over a period. */
export interface QueueStats {
  readonly stepMs: number;
  readonly total: JobStats;
  /** One point per step, oldest first. The last is the current, incomplete step. */
  readonly points: (JobStats & { readonly atMs: number })[];
  /** Busiest first. Names beyond the first 50 of a step are counted as `{other}`. */
  readonly names: (JobStats & { readonly name: string })[];
}

const MINUTES = { letter: "m", stepMs: 60_000, kept: 180 };
const HOURS = { letter: "h", stepMs: 3_600_000, kept: 192 };

const READS_AT_ONCE = 12;

function checkedPeriod(options: StatsOptions): { letter: string; stepMs: number; steps: number } {
  assertKnownOptions(options, { owner: "getStats", known: ["last", "step", "name"] });
  const lastMs = durationMs(options.last ?? HOURS.stepMs, "last");
  const { name = "", step = lastMs > MINUTES.stepMs * MINUTES.kept ? "hour" : "minute" } = options;
  if (typeof name !== "string") throw badOption("name", name, "must be a string");
  if (step !== "minute" && step !== "hour") throw badOption("step", step, "must be minute or hour");
  const { letter, stepMs, kept } = step === "minute" ? MINUTES : HOURS;
  const steps = Math.max(1, Math.ceil(lastMs / stepMs));
  if (steps > kept) throw badOption("last", options.last, "is too long: minutes are kept for 3h and hours for 8d");
  return { letter, stepMs, steps };
}

/** Reads one hash per step. Throws `invalid_option` or `unknown_option`. */
export async function readStats(engine: Engine, queue: string, options: StatsOptions): Promise<QueueStats> {
  const { letter, stepMs, steps } = checkedPeriod(options);
  const { base } = new QueueKeys(queue);
  const first = Math.floor((await readServerNow(engine)) / stepMs) - steps + 1;
  const total = new JobCounters();
  const byName = new Map<string, JobCounters>();
  const readPoint = async (step: number) => {
    const point = new JobCounters();
    const fields = pairsOf(await engine.command(["HGETALL", metricsMinutesKey(base, `${letter}${step}`)]));
    for (const { code, name, amount } of amountsIn(fields, options.name)) {
      for (const counters of [point, total, countersOf(byName, name)]) counters.merge(code, amount);
    }
    return { atMs: step * stepMs, ...point.stats() };
  };
  const allSteps = Array.from({ length: steps }, (_, at) => first + at);
  const points = await readEach(allSteps, readPoint, READS_AT_ONCE);
  const names = [...byName].map(([name, counters]) => ({ name, ...counters.stats() }));
  names.sort((a, b) => b.completed + b.failed - a.completed - a.failed || (a.name < b.name ? -1 : 1));
  return { stepMs, total: total.stats(), points, names };
}

/** Yields the counters in the hash of one period. */
export function* amountsIn(
  fields: ReadonlyMap<Bytes, Bytes>,
  onlyName: string | undefined,
): Generator<{ code: string; name: string; amount: number }> {
  for (const [field, value] of fields) {
    const [name, amount] = [textOf(field.slice(4)), Number(value)];
    if (field[3] === ":" && amount > 0 && name === (onlyName ?? name)) yield { code: field.slice(0, 3), name, amount };
  }
}
