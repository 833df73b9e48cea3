/** Reads how many attempts of jobs and steps have succeeded and failed, minute by minute, and judges them. */

import type { Engine } from "../../core/engine/engine.ts";
import { metricsMinutesKey } from "../../transition/store/keys.ts";
import { pairsOf } from "../command/command-reply.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { JobCounters } from "./job-counters.ts";
import { amountsIn } from "./queue-stats.ts";

/** A shorter period than the whole counts only from this many failures on, so that a single one raises no alarm. */
const SHORT_PERIOD_FAILURES_MIN = 5;

/** The attempts of jobs, steps and undos in some period. A cancelled attempt is neither. */
export interface AttemptCount {
  readonly succeeded: number;
  readonly failed: number;
}

/** Reads the attempts that workers have reported in one Unix minute. */
export async function readAttempts(engine: Engine, queue: string, minute: number): Promise<AttemptCount> {
  const fields = pairsOf(await engine.command(["HGETALL", metricsMinutesKey(new QueueKeys(queue).base, `m${minute}`)]));
  const counters = new JobCounters();
  for (const { code, amount } of amountsIn(fields, undefined)) counters.merge(code, amount);
  const { completed, completedSteps, failed, failedSteps, cancelled } = counters;
  return { succeeded: completed + completedSteps, failed: failed + failedSteps - cancelled };
}

/**
 * Returns the longest period up to now in which most attempts have failed, if there is one. Short periods count too,
 * because earlier successes would otherwise hide an outage that has just begun.
 *
 * @param counts one for each minute, the latest first.
 */
export function failingPeriod(counts: readonly AttemptCount[]): (AttemptCount & { minutes: number }) | undefined {
  let [succeeded, failed] = [0, 0];
  let found: ReturnType<typeof failingPeriod>;
  for (const [at, count] of counts.entries()) {
    succeeded += count.succeeded;
    failed += count.failed;
    const isEnough = failed >= SHORT_PERIOD_FAILURES_MIN || at === counts.length - 1;
    if (isEnough && failed > succeeded) found = { succeeded, failed, minutes: at + 1 };
  }
  return found;
}
