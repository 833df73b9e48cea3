/** Guarantees 4 and 7: pausing, closing and cancelling take effect at once. */

import { type Facts, type Moment, NEVER, nameOf, type Run } from "../facts.ts";
import { wasHeldUp } from "../folder/folder-facts.ts";
import { jobsOf } from "../program.ts";

/** A job that was sent to a sandbox before the call starts there a moment after it. */
const SANDBOX_LAG_MS = 1000;

export function* stoppedWorkersStartNothing(facts: Facts): Iterable<string> {
  const callsOn = (worker: string, methods: string) =>
    facts.callsTo(methods).filter(({ step }) => step.do === "call" && step.worker === worker);
  for (const run of facts.runs) {
    const lagMs = facts.worker(run.worker)?.options?.["sandbox"] === undefined ? 0 : SANDBOX_LAG_MS;
    for (const { method, begin } of callsOn(run.worker, "pause close")) {
      const resumed = callsOn(run.worker, "resume").find(
        (call) => method === "pause" && call.begin.order > begin.order,
      );
      const isStopped = run.start.order > begin.order && run.start.order < (resumed?.begin ?? NEVER).order;
      if (isStopped && run.start.at >= begin.at + lagMs) yield `${nameOf(run)} started after ${run.worker}.${method}()`;
    }
  }
}

export function* workersSurviveTrouble(facts: Facts): Iterable<string> {
  for (const { worker, message } of facts.eventsOf("fatal")) yield `${worker} stopped for good: ${message}`;
}

/** How long a run went on after a cancellation. A replay is aborted once it is back at the step where the job was. */
function msAfter(cancelledAt: number, facts: Facts, run: Run): number {
  const earlier = new Set(facts.runsOf(run.id).flatMap((each) => (each.token < run.token ? [each.run] : [])));
  const isReplay = facts.eventsOf("step ran").some((event) => earlier.has(event.run));
  const awakeMs = (from: number, to: number) => to - from - facts.frozenMs(run, from, to);
  if (!isReplay) return awakeMs(cancelledAt, run.stop.at);
  // A run counts as stopped when it reaches its first step.
  const replayed = [run.stop, ...facts.eventsOf("step value").filter((event) => event.run === run.run)];
  return awakeMs(Math.max(cancelledAt, ...replayed.map(({ at }) => at)), (run.abort ?? run.stop).at);
}

/** Whether the caller added the run's interrupted flow again, which stores a root that is gone anew. */
function wasFlowResumed(facts: Facts, run: Run, since: Moment): boolean {
  const add = facts.calls.find(({ step }) => jobsOf(step).some(({ label }) => label === run.label));
  if (add === undefined || add.end.order < since.order) return false;
  return facts.eventsOf("flow resumed").some(({ call, order }) => call === add.call && order < run.start.order);
}

export function* cancellationIsImmediate(facts: Facts): Iterable<string> {
  for (const { id = "", result, begin, end } of facts.callsTo("cancel")) {
    for (const run of facts.runsOf(id)) {
      const lateMs = msAfter(end.at, facts, run);
      // The cancellation itself resumes a job with steps, which replays up to its pending step.
      const isResumed =
        facts.jobs.get(run.label)?.workflow !== undefined && run.token > 1 && run.start.order > begin.order;
      if (
        result === "marked" &&
        !isResumed &&
        // A replay that waits for disk space learns of the cancellation when it tries its write again.
        !(run.token > 1 && wasHeldUp(facts, run)) &&
        run.start.order < end.order &&
        lateMs > facts.slackMs &&
        !facts.hasLostReplies
      ) {
        yield `${nameOf(run)} went on for ${lateMs} ms after its cancellation`;
      }
      const mayBeBack = facts.hasLostReplies || facts.mayHaveRetried(run.id, end, run.start) || run.isCutOff;
      const isChild = facts.edges.some(({ child }) => child.label === run.label);
      const isAddedAgain = wasFlowResumed(facts, run, begin);
      if (result === "removed" && run.start.order > end.order && !mayBeBack && !isChild && !isAddedAgain)
        yield `${nameOf(run)} started after it was cancelled`;
    }
  }
}
