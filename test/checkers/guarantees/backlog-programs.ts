/** Random programs that start with a backlog of thousands, which their time limits cut through. */

import { Draw } from "../runner/draw.ts";
import type { Target } from "../runner/target.ts";
import { programFor } from "./checker.ts";
import type { JobSpec, Program, Step } from "./program.ts";

const JOBS = 2000;
const BULKS = 4;
const SLOTS = 12;
/** Calls that may delete any job of a queue, and would therefore excuse every loss. */
const BULK_DELETIONS = /^(?:drain|clean|removeJobs|cancelJobs)$/;

/** The backlog gets one more worker, with default prefetch. For even seeds, it is slow enough for a long window. */
export function backlogProgram(target: Target, seed: number): Program {
  const program = programFor(target, seed, ["deadline", "expiry"]);
  const { int, oneOf } = new Draw(-seed, 1);
  const limits = oneOf(["deadline"], ["expireIn"], ["deadline", "expireIn"]);
  const pace = seed % 2 === 0 ? 10 : 1;
  let limitMs = 0;
  const bulks = Array.from({ length: BULKS }, (_, bulk): Step => {
    // Less than a bulk takes.
    limitMs += pace * int(100, 400);
    const opts = { [oneOf(...limits)]: limitMs };
    const job = (_: unknown, nth: number): JobSpec => ({
      label: `b${bulk}-${nth}`,
      queue: "a",
      opts,
      ms: int(6 * pace, 14 * pace),
    });
    return { do: "addBulk", jobs: Array.from({ length: JOBS / BULKS }, job) };
  });
  const worker: Step = { do: "work", worker: "backlog", queue: "a", options: { concurrency: SLOTS } };
  const steps = program.steps
    .filter((step) => step.do !== "call" || !BULK_DELETIONS.test(step.method))
    .map((step, at) => (at === 0 ? { ...step, afterMs: int(0, limitMs) } : step));
  // Under the program's limits, a backlog would not be prefetched, and would take too long.
  return { ...program, setup: [], steps: [worker, ...bulks, ...steps] };
}
