/**
 * The ledger of outside effects. A function that began may have had its effect, and the outside system applies each
 * idempotency key once. An undo that returned has taken back the effect of its `stepKey`.
 */

import { isDeepStrictEqual } from "node:util";
import {
  defeatOf,
  type Execution,
  errorIn,
  type Facts,
  hasFailedByHand,
  isPastDeadline,
  isValue,
  type Job,
  type Step,
} from "../facts.ts";
import { CRASH_LIMIT, JOB_ATTEMPTS, type Script } from "../program.ts";
import { predict } from "../reference.ts";
import { workOf } from "./cancellation.ts";
import { nameOf, type Rule } from "./rule.ts";

export const finishedWorkIsNotRepeated: Rule = function* (facts) {
  for (const step of facts.steps) {
    for (const list of [step.executions, step.undos]) {
      for (const again of facts.recent(list)) {
        const first = list.findLast(({ n, key, finish }) => n < again.n && key === again.key && isValue(finish));
        if (first !== undefined && wasStored(facts, step, first, again))
          yield `${first.execution} had returned, but ran again`;
      }
    }
  }
};

export const keysAreDistinct: Rule = function* (facts) {
  const owners = new Map<string, Execution[]>();
  for (const step of facts.steps) {
    for (const list of [step.executions, step.undos]) {
      for (const { key, execution } of list) {
        if ((owners.get(key) ?? list) !== list) yield `${execution} has the key of ${owners.get(key)![0]!.execution}`;
        owners.set(key, list);
      }
    }
    for (const undo of step.undos) {
      if (step.undos.some(({ key, undoes }) => key === undo.key && undoes!.key !== undo.undoes!.key))
        yield `${undo.execution} has the key of an earlier undo`;
    }
  }
};

export const undoneWorkIsNotUsed: Rule = function* (facts) {
  for (const step of facts.steps) {
    const stale = facts
      .recent(step.executions)
      .find(
        ({ n, key, run }) =>
          step.undos.some((undo) => undo.n < n && undo.undoes!.key === key && isValue(undo.finish)) &&
          !facts.isLost(run),
      );
    if (stale !== undefined) yield `${stale.execution} ran with a key that had been undone`;
  }

  for (const job of facts.jobs.values()) {
    if (job.sighting.state !== "completed" || facts.recent(job.runs).length === 0) continue;
    for (const step of predict(facts, job).path) {
      if (isUndone(step) && !isRolledBack(step))
        yield `${nameOf(job)} completed, although ${step.node.name} was undone`;
    }
  }
};

export const effectsAreUndone: Rule = function* (facts) {
  for (const job of settledJobs(facts)) {
    const { state, cleanUp } = job.sighting;
    for (const step of job.steps) {
      if (!hasEffectToUndo(facts, step) || (state === "completed" && !isGivenUp(facts, step)) || isUndone(step))
        continue;
      if (!mayHaveFailed(facts, step)) yield `${nameOf(step)} was not undone`;
      else if (state === "dead" && cleanUp !== "failed" && !mayBeUndoneEarly(step))
        yield `${nameOf(step)} was not undone, but cleanUp is ${cleanUp}`;
    }
  }
};

export const cleanUpIsReported: Rule = function* (facts) {
  for (const job of settledJobs(facts)) {
    const { state, cleanUp, lastError = "" } = job.sighting;
    if (state === "completed" || cleanUp === "running") {
      if (cleanUp === "running") yield `${nameOf(job)} is ${state}, but its clean-up is running`;
      continue;
    }
    const hasUndone = job.steps.some((step) => !mayBeUndoneEarly(step) && facts.recent(step.undos).length > 0);
    if (hasUndone && cleanUp === undefined) yield `${nameOf(job)} ran undos, but reports no clean-up`;
    if (cleanUp !== "failed") continue;

    // A step that a retry redoes can be recorded as started and never begin.
    const isOwed = (step: Step) =>
      !isUndone(step) ||
      !isValue(step.undos.at(-1)!.finish) ||
      (facts.recent(step.asks).length > 0 && facts.recent(step.gots).length === 0);
    const hasReason = job.steps.some(
      (step) => undoOf(step) !== undefined && isOwed(step) && mayHaveFailed(facts, step),
    );
    if (!hasReason && !hasFailedByHand(facts, job) && !hasFailedBelow(job) && !facts.mayHaveCrashed(CRASH_LIMIT))
      yield `${nameOf(job)} reports a failed clean-up for no reason`;
    if (!/clean.?up|undo/i.test(lastError))
      yield `${nameOf(job)} has a failed clean-up, but its lastError is ${lastError}`;
  }
};

export const undosKnowTheirStep: Rule = function* (facts) {
  for (const step of facts.steps) {
    for (const { n, undoes, execution } of facts.recent(step.undos)) {
      const { key, result } = undoes!;
      const last = step.executions.findLast((each) => each.n < n);
      // A step can be recorded as started and never begin.
      const isKnown =
        last === undefined || key === last.key || !step.executions.some((each) => each.key === key && each.n < n);
      if (!isKnown) yield `${execution} got the key of an older execution`;
      if (step.node.kind === "call" && step.children.at(-1)?.sighting.state !== "completed")
        yield `${execution} ran, although the child did not complete`;
      const got = step.gots.findLast((each) => each.n < n && each.n > (last?.n ?? facts.round.n));
      if (
        isValue(got) &&
        (last === undefined || key === last.key) &&
        !isDeepStrictEqual(got!.outcome, { value: result })
      )
        yield `${execution} did not get its step's result`;
    }
  }
};

export const undosRunLastAndInReverse: Rule = function* (facts) {
  for (const job of facts.jobs.values()) {
    const steps = job.steps.filter((step) => !mayBeUndoneEarly(step));
    const undone = steps.flatMap((step) =>
      facts
        .recent(step.undos)
        .slice(0, 1)
        .map((undo) => ({ step, undo })),
    );
    const [first] = undone.toSorted((one, other) => one.undo.n - other.undo.n);
    if (first === undefined) continue;
    const work = job.steps.flatMap((step) => [...step.executions, ...(step.node.kind === "call" ? workOf(step) : [])]);
    const late = work.find(({ n, finish, run }) => (finish?.n ?? n) > first.undo.n && !facts.isLost(run));
    if (late !== undefined) yield `${late.execution} ran after ${first.undo.execution} had begun`;
    for (const { step, undo } of undone) {
      const endedAt =
        step.gots.find(({ n }) => n > Math.max(startOf(step), facts.round.n))?.n ?? Number.POSITIVE_INFINITY;
      const later = undone.find((other) => other.undo.n > undo.n && startOf(other.step) > endedAt);
      if (later !== undefined) yield `${undo.execution} ran before ${later.undo.execution}, whose step started later`;
    }
  }
};

/** A rollback undoes every step that has finished, and throws if an undo fails. */
export const rollbacksUndoEarlierSteps: Rule = function* (facts) {
  for (const rollback of [...facts.jobs.values()].flatMap(rollbacksOf)) {
    const { job, gots, asks } = rollback;
    // A dying job is replayed only to collect its undos, all of which `effectsAreUndone` requires.
    const got = facts.recent(gots).findLast(({ isNew }) => isNew || job.sighting.state !== "dead");
    if (got === undefined || errorIn(got) === "cancelled") continue;
    const askedAt = asks.find(({ run }) => run === got.run)!.n;
    const undoable = job.steps.filter((step) => undoOf(step) !== undefined);
    for (const step of undoable) {
      const result = step.gots.find((each) => each.run === got.run && each.n < askedAt && isValue(each));
      const since = step.executions.findLast(({ n }) => n < got.n)?.n ?? 0;
      const isDone = step.undos.some(({ n, finish }) => n > since && isValue(finish) && finish!.n < got.n);
      if (result !== undefined && !isDone && (isValue(got) || !mayHaveFailed(facts, step)))
        yield `${nameOf(rollback)} did not undo ${step.node.name}`;
    }
    if (!isValue(got) && !hasFailedBelow(job) && !undoable.some((step) => mayHaveFailed(facts, step)))
      yield `${nameOf(rollback)} threw, although no undo had failed`;
  }
};

/** A rollback's undos get no more attempts than any others. `effectsAreUndone` checks that an undo gets no fewer. */
export const undoAttemptsAreBounded: Rule = function* (facts) {
  if (!facts.isSteady || facts.before !== undefined) return;
  for (const step of facts.steps) {
    const failures = step.undos.filter(({ finish }) => errorIn(finish) !== undefined && !finish!.abort).length;
    if (failures > (undoOf(step)?.attempts ?? failures)) yield `the undo of ${nameOf(step)} failed ${failures} times`;
  }
};

export const onlyForceInterruptsUndos: Rule = function* (facts) {
  for (const step of facts.steps) {
    const aborted = facts.recent(step.undos).find(({ finish }) => finish?.abort === "cancelled");
    if (aborted !== undefined && !facts.isForced(step.job)) yield `${aborted.execution} was cancelled`;
  }
};

function hasFailedBelow({ steps }: Job): boolean {
  return steps.some(({ children }) =>
    children.some((child) => child.sighting.cleanUp === "failed" || hasFailedBelow(child)),
  );
}

/** The jobs that ran in this round and ended by themselves. */
function settledJobs(facts: Facts): Job[] {
  return [...facts.jobs.values()].filter((job) => {
    return (
      ["dead", "completed"].includes(job.sighting.state) && facts.recent(job.runs).length > 0 && !facts.isForced(job)
    );
  });
}

function wasStored(facts: Facts, step: Step, first: Execution, again: Execution): boolean {
  const finish = first.finish!;
  // A frozen worker goes on with its earlier run until it hears that it has lost the lease.
  if (facts.program.freezing?.isAlone === false && again.run.n < first.run.n && facts.isLost(again.run)) return false;
  if (
    first.undoes === undefined &&
    step.gots.some((got) => got.n > finish.n && got.n < again.n && isValue(got) && got.run === first.run)
  )
    return true;
  if (
    step.gots.some(
      ({ n, outcome }) => n > finish.n && n < again.n && "error" in outcome && facts.isCodecStall(outcome.cause),
    )
  )
    return false;
  if (
    (first.n < facts.round.n || facts.mayBeRetriedTwice(step.job)) &&
    (facts.calls.some(({ method }) => method === "force") || "returns" in step.node || finish.abort !== undefined)
  )
    return false;
  return (
    !facts.isLost(first.run, first) && (finish.abort ?? "cancelled") === "cancelled" && facts.history.hasExactTiming
  );
}

/** The losers of a race, late calls and the steps before a rollback are undone while the job goes on. */
function mayBeUndoneEarly({ node, place, job, undos }: Step): boolean {
  const isDuring = ({ asks, gots }: Step, { run, n }: Execution) =>
    asks.some((ask) => ask.run === run && ask.n < n) && !gots.some((got) => got.run === run && got.n < n);
  const isForRollback = rollbacksOf(job).some((rollback) => undos.some((undo) => isDuring(rollback, undo)));
  return place.races.length > 0 || "deadline" in node || isForRollback;
}

function rollbacksOf({ steps }: Job): Step[] {
  return steps.filter(({ node }) => node.kind === "rollback");
}

/** Whether the job's last run came to a rollback that ended after the step. */
function isRolledBack({ job, gots }: Step): boolean {
  const { run, n } = gots.at(-1)!;
  return rollbacksOf(job).some(
    (rollback) => rollback.asks.at(-1)!.run === run && !rollback.gots.some((got) => got.run === run && got.n < n),
  );
}

function isGivenUp(facts: Facts, step: Step): boolean {
  // A retry can discard a race, and run its losers again.
  const defeat = defeatOf(step);
  const isCurrent = defeat !== undefined && (defeat.n > facts.round.n || facts.recent(step.executions).length === 0);
  return isCurrent || isPastDeadline(facts.recent(step.gots).at(-1));
}

function undoOf({ node }: Step): Script | undefined {
  return "undo" in node ? node.undo : undefined;
}

/** When the step's latest effect began. */
function startOf({ executions, children, asks }: Step): number {
  if (executions.length === 0) return children.length > 1 ? Number.NEGATIVE_INFINITY : asks[0]!.n;
  const first = executions.find(({ key }) => key === executions.at(-1)!.key)!;
  return asks.findLast(({ n }) => n < first.n)!.n;
}

function hasEffectToUndo(facts: Facts, step: Step): boolean {
  const undo = undoOf(step);
  const began = step.node.kind === "call" ? step.children.at(-1)?.runs[0] : step.executions.at(-1);
  if (undo === undefined || began === undefined) return false;
  // `fromStep` discards steps without undoing them, and so does a retry with the steps that followed the failure.
  const retriedAt = lastForwardRetry(facts, step.job);
  if (began.n < retriedAt && !step.gots.some((got) => got.n > retriedAt && isValue(got))) return false;
  const starts = step.node.kind === "call" ? step.asks : step.executions;
  if (undo.only !== undefined && starts.at(-1)!.run.version !== undo.only) return false;
  return step.node.kind === "run" || step.children.at(-1)!.sighting.state === "completed";
}

/** When the latest round began that ran the job for more than its clean-up. */
function lastForwardRetry(facts: Facts, job: Job): number {
  const { round, before } = facts;
  const hasRun = facts.recent(facts.jobs.get(job.id)?.runs ?? []).length > 0;
  return before === undefined || (hasRun && round.retry?.by !== "cleanUp") ? round.n : lastForwardRetry(before, job);
}

function undosOfLastEffect({ executions, undos, children }: Step): Execution[] {
  const last = executions.at(-1);
  if (last !== undefined) return undos.filter(({ undoes }) => undoes!.key === last.key);
  return undos.filter(({ n }) => n > (children.at(-1)?.runs[0]?.n ?? 0));
}

function isUndone(step: Step): boolean {
  return undosOfLastEffect(step).some(({ finish }) => isValue(finish));
}

/** Whether the undo used its attempts, is no longer declared, or was out of reach of a failing replay. */
function mayHaveFailed(facts: Facts, step: Step): boolean {
  const undo = undoOf(step)!;
  const failures = undosOfLastEffect(step).filter(({ finish }) => errorIn(finish) !== undefined);
  const attempts =
    undo.attempts ??
    Math.min(
      JOB_ATTEMPTS,
      "attempts" in step.node ? (step.node.attempts ?? 1) : step.node.kind === "run" ? 1 : JOB_ATTEMPTS,
    );
  if (failures.length >= (undo.how === "give up" ? 1 : attempts)) return true;
  if (attempts === 1 && facts.isCodecStall(step.job.sighting.lastError)) return true;
  // Only a retry of the clean-up repeats an undo that an earlier round's crashes have failed.
  const earlier = facts.before?.jobs.get(step.job.id)?.find(step.node.name, step.generation);
  const isUntouched =
    facts.round.retry?.by !== "cleanUp" && facts.recent([...step.executions, ...step.undos]).length === 0;
  if (earlier !== undefined && isUntouched && mayHaveFailed(facts.before!, earlier)) return true;
  // A retry in which the step has not failed again does not enter the `catch` block.
  if (step.place.isCleanUp === true && facts.round.retry?.by !== "cleanUp" && facts.recent(step.asks).length === 0)
    return true;
  if (undo.only === 1 && step.job.runs.at(-1)!.version === 2) return true;
  return (
    facts.mayHaveCrashed(CRASH_LIMIT) &&
    (step.job.sighting.cleanUp === "failed" || step.job.sighting.state === "completed")
  );
}
