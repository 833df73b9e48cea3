/** A cancellation stops the workflow where it was, spares its shields and its clean-up, and reaches its children. */

import {
  type Call,
  defeatOf,
  errorIn,
  type Facts,
  type Got,
  isPastDeadline,
  isValue,
  type Job,
  type Step,
} from "../facts.ts";
import { CRASH_LIMIT } from "../program.ts";
import { nameOf, type Rule } from "./rule.ts";

/** A retry may keep the cancellation, and a parent cancels the children that it gives up. */
export function mayBeCancelled(facts: Facts, job: Job): boolean {
  if (job.cancels.length > 0 || facts.isForced(job)) return true;
  if (facts.before?.jobs.get(job.id)?.sighting.deathReason === "cancelled") return true;
  if (job.origin === undefined) return false;
  const { node, place, job: parent, generation } = job.origin;
  if ("deadline" in node || place.races.length > 0 || generation < parent.generation) return true;
  return parent.sighting.state !== "completed" || mayBeCancelled(facts, parent);
}

export const onlyCancelledJobsAreCancelled: Rule = function* (facts) {
  for (const step of facts.steps) {
    if (step.place.races.length > 0 || mayBeCancelled(facts, step.job)) continue;
    if (facts.recent(step.gots).some((got) => got.isNew && isCancellation(got)))
      yield `${nameOf(step)} was cancelled for no reason`;
  }
};

export const startedJobsAreNotRemoved: Rule = function* (facts) {
  for (const job of facts.jobs.values()) {
    const removal = facts.callsOn(job, "cancel").find(({ reply }) => reply!.reply === "removed");
    if (removal === undefined || job.steps.some(({ node }) => node.kind === "restart")) continue;
    // Only a step with an undo records its start, so a crash can hide any other.
    const started = job.steps.find(({ node, executions, children }) => {
      const isRecorded = facts.history.hasExactTiming && !facts.all("exit").some(({ how }) => how === "crash");
      return (
        facts.recent(executions).some(({ n }) => n < removal.n && (isRecorded || "undo" in node)) ||
        (node.kind === "call" && children.length > 0)
      );
    });
    if (started !== undefined) yield `cancel removed ${nameOf(job)}, although ${started.node.name} had started`;
  }
};

export const cancelledJobsDie: Rule = function* (facts) {
  for (const job of facts.jobs.values()) {
    const cancel = certainCancel(job);
    const { state } = job.sighting;
    if (cancel === undefined || state === "dead") continue;
    if (state === "absent" && job.origin === undefined && job.steps.some(({ gots }) => gots.length > 0)) {
      yield "the workflow was deleted between its cancellation and its death";
    }
    const last = job.runs.at(-1);
    const hasSteps = job.steps.some(
      ({ asks, node }) => !["restart", "children"].includes(node.kind) && !("branches" in node) && asks.length > 0,
    );
    const isLate =
      facts.history.hasExactTiming && last?.end !== undefined && last.end.at > cancel.reply!.at + facts.slackMs;
    const hasHeard = last?.gots.some(
      (got) => isCancellation(got) && job.find(got.step, last.generation)!.place.races.length === 0,
    );
    if (state === "completed" && hasSteps && (isLate || hasHeard)) yield `${nameOf(job)} was cancelled, but completed`;
  }
};

export const cancelledJobsStop: Rule = function* (facts) {
  if (!facts.history.hasExactTiming) return;
  for (const job of facts.jobs.values()) {
    const cancel = certainCancel(job);
    if (cancel === undefined) continue;
    const shields = job.allSteps.filter(({ node }) => node.kind === "shield");
    for (const step of job.allSteps) {
      const { place, executions } = step;
      if (place.isCleanUp || place.isShielded) continue;
      for (const { n, at, run } of executions) {
        const isDelayed = shields.some(({ asks, gots }) => asks[0]!.n < n && !gots.some((got) => got.n < n));
        const hasHeard = run.gots.some((got) => got.n < n && isCancellation(got));
        // Once the handler has ended, what follows a failure that a parallel branch has caught counts as clean-up.
        const isCleanUp =
          run.end !== undefined &&
          run.end.n < n &&
          run.gots.some((got) => got.n < n && job.find(got.step, run.generation)!.place.isCleanUp);
        if (facts.couldKnow(run, cancel, at) && !isDelayed && !hasHeard && !isCleanUp)
          yield `${nameOf(step)} ran after the cancellation`;
      }
    }
  }
};

export const replayHasALiveSignal: Rule = function* (facts) {
  const cancel = certainCancel(facts.root);
  if (cancel === undefined || facts.isForced(facts.root) || facts.root.cancels.length > 1) return;
  for (const step of facts.root.steps) {
    const stored = step.gots.findLast(({ isNew }) => isNew);
    if (stored === undefined || stored.n > cancel.n || stored.n < facts.round.n || "branches" in step.node) continue;
    const isEarly = ({ run, abort, n }: Got) =>
      run.n > cancel.reply!.n && abort === "cancelled" && !run.gots.some((got) => got.n < n && isCancellation(got));
    if (facts.history.hasExactTiming && step.gots.some(isEarly))
      yield `the signal was aborted while ${nameOf(step)} was replayed`;
  }
};

export const shieldsHold: Rule = function* (facts) {
  for (const step of facts.steps) {
    const { node, place, job, gots, executions } = step;
    if (!place.isShielded || place.races.length > 0 || node.kind === "shield") continue;
    // A required child that dies ends its parent, in a shield too.
    if (
      node.kind === "children" &&
      step.children.some(({ sighting, cancels }) => sighting.deathReason === "failed" || cancels.length > 0)
    )
      continue;
    // `force` ends shields too, and a later retry of the clean-up replays that.
    if (facts.calls.some((call) => call.method === "force" && call.job === job.id)) continue;
    // So does the crash limit.
    if (job.sighting.lastError?.endsWith("stalled") && facts.mayHaveCrashed(CRASH_LIMIT)) continue;
    // A retried clean-up can change which stored error a group throws first. Its steps are checked by themselves.
    if ("branches" in node && facts.round.retry?.by === "cleanUp") continue;
    // A shield that has thrown can leave steps behind.
    const isOpen = ({ n }: { n: number }) =>
      !place.isParallel ||
      (!job.allSteps.some(
        (other) =>
          other.generation === step.generation && other.node.kind === "shield" && other.gots.some((got) => got.n < n),
      ) &&
        !job.runs.some(({ end }) => end !== undefined && end.n < n));
    const isAborted = facts.recent(executions).some(({ finish }) => finish?.abort === "cancelled" && isOpen(finish));
    if (isAborted || facts.recent(gots).some((got) => got.isNew && isCancellation(got) && isOpen(got)))
      yield `${nameOf(step)} was cancelled inside a shield`;
  }
};

export const childrenEndFirst: Rule = function* (facts) {
  for (const step of facts.steps) {
    const got = facts.recent(step.gots).find(({ isNew }) => isNew);
    if (
      step.node.kind !== "call" ||
      !(isCancellation(got) || isPastDeadline(got)) ||
      step.place.races.length > 0 ||
      facts.isForced(step.job)
    )
      continue;
    const late = workOf(step).find(({ run, n, finish }) => (finish?.n ?? n) > got!.n && !facts.isLost(run));
    if (late !== undefined) yield `${nameOf(step)} threw while its child was still busy with ${late.execution}`;
  }
};

export const losersStop: Rule = function* (facts) {
  for (const step of facts.steps) {
    const defeat = defeatOf(step);
    if (defeat === undefined || defeat.n < facts.round.n || step.place.isCleanUp || step.place.isShielded) continue;
    // A race that the job's cancellation has reached stays open, so that each branch can clean up.
    if (defeat.abort === "cancelled" && step.job.sighting.deathReason === "cancelled") continue;
    const hasTaken =
      step.node.kind === "wait" && step.gots.some((got) => got.isNew && got.n > defeat.n && isValue(got));
    if (hasTaken || step.executions.some(({ n, run }) => n > defeat.n && !facts.isLost(run)))
      yield `${nameOf(step)} went on after it had lost`;
  }
};

export const abandonedChildrenAreCancelled: Rule = function* (facts) {
  for (const step of facts.steps) {
    const [child, got] = [step.children.at(-1), facts.recent(step.gots).find(({ isNew }) => isNew)];
    if (!facts.isSteady || step.node.kind !== "call" || child?.sighting.state !== "completed" || step.place.isShielded)
      continue;
    const givenUp = got !== undefined && !isValue(got) ? got : defeatOf(step);
    if (givenUp === undefined || givenUp.n < facts.round.n || facts.isForced(step.job)) continue;
    if (child.steps.some(({ gots }) => gots.some(({ at }) => at > givenUp.at + facts.slackMs)))
      yield `the child of ${nameOf(step)} was not cancelled`;
  }
};

export const forceRunsNoCode: Rule = function* (facts) {
  const { root } = facts;
  const [force] = facts.callsOn(root, "force");
  if (force === undefined || force.reply!.reply === "gone" || force.reply!.isRepeated) return;
  const { state } = root.sighting;
  const hasJournal = root.steps.some(
    ({ node, gots }) => node.kind === "run" && gots.some((got) => got.n < force.n && got.n > facts.round.n),
  );
  const isKept = hasJournal && !root.steps.some(({ node }) => node.kind === "restart");
  if (state === "completed" || (state === "absent" && isKept)) yield `the workflow is ${state} after force`;
  const begun = [
    ...root.runs.map((run) => ({ run, at: run.at })),
    ...root.allSteps.flatMap(({ executions, undos }) => [...executions, ...undos]),
  ];
  if (facts.history.hasExactTiming && begun.some(({ run, at }) => facts.couldKnow(run, force, at)))
    yield "code ran after force";
};

function isCancellation(got: Got | undefined): boolean {
  return errorIn(got) === "cancelled";
}

function certainCancel({ cancels }: Job): Call | undefined {
  return cancels.find(({ reply }) => reply!.reply === "marked");
}

/**
 * The functions and undos of a step's children. One that has completed may have left a loser of `Promise.race` running.
 */
export function workOf({ children }: Step): Step["executions"] {
  return children
    .filter(({ sighting }) => sighting.state !== "completed")
    .flatMap((child) => child.allSteps.flatMap(({ executions, undos }) => [...executions, ...undos]));
}
