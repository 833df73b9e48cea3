/** How long a job waits when its handler passes on a provider's `Retry-After`. */

import { type Facts, nameOf, sharedKeyOf } from "../facts.ts";

/** The server's clock counts whole milliseconds. */
const WAIT_MS_MIN = 999;

/**
 * Neither `snooze("1")` nor `RateLimitError(1)` means a millisecond. Only an operator or a replacement ends the wait.
 */
export function* waitsInSecondsLastASecond(facts: Facts): Iterable<string> {
  if (facts.history.isDisrupted) return;
  for (const run of facts.runs) {
    const job = facts.jobs.get(run.label);
    const { end, outcome, abort, isCutOff } = run;
    if (job?.misstep?.does !== "wait in seconds" || sharedKeyOf(job) !== undefined) continue;
    // A limiter postpones a run too, and for less.
    if (job.permit !== undefined || run.token > job.misstep.times) continue;
    if (end === undefined || outcome !== "postponed" || abort !== undefined || isCutOff) continue;
    const next = facts.runsOf(run.id).find(({ start }) => start.order > end.order);
    if (next === undefined || next.start.at - end.at >= WAIT_MS_MIN) continue;
    const isOperated = facts.calls.some(
      (call) => call.step.do === "call" && call.end.order > run.start.order && call.begin.order < next.start.order,
    );
    if (!isOperated) yield `${nameOf(run)} ran again ${next.start.at - end.at} ms after it asked to wait a second`;
  }
}
