/**
 * The guarantees hold while workers prefetch for slow handlers. Random programs are too small for that, so their
 * actions and faults are each placed in the middle of a backlog.
 */

import { expect, it } from "vitest";
import { currentBuild } from "../../servers/upgrade/release.ts";
import { Draw } from "../runner/draw.ts";
import { memoryTarget } from "../runner/target.ts";
import { checkAll, randomPrograms } from "./checker.ts";
import type { JobSpec, Program, Step } from "./program.ts";
import { watchingTurns } from "./watch-turns.ts";

/** Many features turn prefetch off, so programs run until this many of them have prefetched. */
const PREFETCHING_PROGRAMS_MIN = 6;
const PROGRAMS_MAX = 200;
const SLOTS = 12;

/** A backlog starts this long before a step, and has enough jobs of about 10 ms to outlast it on two workers. */
const LEAD_MS = 40;
const BACKLOG_JOBS = 130;
const BACKLOGS_MAX = 2;

/** A backlog has no lanes, or those that the programs' own jobs and actions use. */
const BACKLOG_LANES = [[], ["free", "tenant-1", "tenant-2"]];

const DISTANT_LIMITS = [{}, { concurrency: 500 }, { rate: { max: 100_000, duration: 1000 } }];

/** `pace` multiplies the times of the backlogs. */
function withBacklogs(program: Program, pace: number): Program {
  const leadMs = pace * LEAD_MS;
  const { int, oneOf } = new Draw(-program.seed, 1);
  const follows = ({ afterMs = 0 }: Step) => afterMs > leadMs;
  const acts = program.steps.filter((step) => follows(step) && step.do !== "add" && step.do !== "work");
  const candidates = acts.length > 0 ? acts : program.steps.filter(follows);
  const chosen = Array.from({ length: BACKLOGS_MAX }, () => oneOf(...candidates));
  const steps = program.steps.flatMap((step, at): Step[] => {
    if (step.do === "work" && !step.isBatch) return [{ ...step, options: { ...step.options, concurrency: SLOTS } }];
    if (!chosen.includes(step)) return [step];
    const queue = "queue" in step ? step.queue : "a";
    const lanes = oneOf(...BACKLOG_LANES);
    const optsOf = (nth: number) => (lanes.length === 0 ? {} : { opts: { lane: lanes[nth % lanes.length] } });
    const job = (_: unknown, nth: number): JobSpec => ({
      label: `b${at}-${nth}`,
      queue,
      ms: int(6 * pace, 14 * pace),
      ...optsOf(nth),
    });
    const jobs = Array.from({ length: BACKLOG_JOBS }, job);
    return [
      { do: "addBulk", jobs, afterMs: (step.afterMs ?? 0) - leadMs },
      { ...step, afterMs: leadMs },
    ];
  });
  const limits = oneOf(...DISTANT_LIMITS);
  const hasLimits = Object.keys(limits).length === 0 || program.setup.some((step) => "method" in step);
  const setLimits: Step = { do: "call", queue: "a", method: "setLimits", args: [limits] };
  return { ...program, steps, setup: hasLimits ? program.setup : [setLimits] };
}

it.for([
  { pace: 1, window: "short" },
  { pace: 10, window: "long" },
])(
  "random programs keep the guarantees in the middle of a backlog with a $window window",
  { timeout: 7_200_000 },
  async ({ pace, window }) => {
    let prefetched = 0;
    const target = watchingTurns(memoryTarget(currentBuild()), (turn) => {
      if (turn.isLongWindow === (window === "long")) prefetched += turn.prefetched.length;
    });
    let prefetchingPrograms = 0;
    function* programs(): Iterable<Program> {
      for (const program of randomPrograms(target, PROGRAMS_MAX)) {
        if (prefetchingPrograms >= PREFETCHING_PROGRAMS_MIN && process.env["ECHOMQ_PROGRAMS"] === undefined) return;
        yield withBacklogs(program, pace);
      }
    }
    await checkAll(programs(), target, () => {
      if (prefetched >= SLOTS) prefetchingPrograms += 1;
      prefetched = 0;
    });
    expect(prefetchingPrograms).toBeGreaterThanOrEqual(PREFETCHING_PROGRAMS_MIN);
  },
);
