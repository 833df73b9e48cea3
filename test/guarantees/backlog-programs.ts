/** Random programs that start with a backlog of thousands, which their time limits cut through. */

import { programFor } from "./checker.ts";
import { Draw } from "./draw.ts";
import { type JobSpec, jobsOf, type Program, type Step } from "./program.ts";
import type { Target } from "./target.ts";

const JOBS = 2000;
const BULKS = 4;
const SLOTS = 12;
/** The options that a bulk takes from one of the program's own jobs. */
const COPIED = /^(?:deadline|expireIn|ttl|priority|removeOnFail)$/;

/** The backlog gets one more worker, with default prefetch. */
export function backlogProgram(target: Target, seed: number): Program {
  const program = programFor(target, seed, ["deadline", "expiry"]);
  const { int, oneOf } = new Draw(-seed, 1);
  const bulks = Array.from({ length: BULKS }, (_, bulk): Step => {
    const model = oneOf(...program.steps.flatMap(jobsOf));
    const opts = Object.fromEntries(Object.entries(model.opts ?? {}).filter(([name]) => COPIED.test(name)));
    const job = (_: unknown, nth: number): JobSpec => ({ label: `b${bulk}-${nth}`, queue: "a", opts, ms: int(6, 30) });
    return { do: "addBulk", jobs: Array.from({ length: JOBS / BULKS }, job) };
  });
  const worker: Step = { do: "work", worker: "backlog", queue: "a", options: { concurrency: SLOTS } };
  // Under the program's limits, a backlog would not be prefetched, and would take too long.
  return { ...program, setup: [], steps: [worker, ...bulks, ...program.steps] };
}
