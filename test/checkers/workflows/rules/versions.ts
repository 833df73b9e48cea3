/**
 * What must hold when a deploy changes a workflow (docs/guide/workflow-versions.md).
 *
 * After a guarded deploy, the reference interpreter runs the version on which the job started. After an unguarded one,
 * a job drops no stored step, or is blocked until matching code returns. The ledger checks that it repeats none.
 */

import {
  type Execution,
  errorIn,
  type Facts,
  isLeaf,
  isNumbered,
  isValue,
  type Job,
  type Run,
  type Seen,
  type Step,
  wasDiscarded,
} from "../facts.ts";
import { hasOwnCodec, JOB_ATTEMPTS } from "../program.ts";
import { mayBeCancelled } from "./cancellation.ts";
import { wasKilled } from "./endings.ts";
import { nameOf, type Rule } from "./rule.ts";

/** How long a worker retries a codec that throws. */
const CODEC_RETRIES_MS = 4300;

/** A job keeps the version on which it started, and older code does not run it. */
export const jobsKeepTheirVersion: Rule = function* (facts) {
  for (const job of facts.jobs.values()) {
    for (const run of facts.recent(job.runs).filter((each) => hasGoneOn(facts, each))) {
      const { startedOn = 0, declared, generation } = run;
      const earlier = job.runs.filter((other) => other.generation === generation && other.n <= run.n);
      const first = earlier.find((other) => hasGoneOn(facts, other))!;
      if (startedOn !== (first.startedOn ?? 0) || !earlier.some((other) => other.declared === startedOn))
        yield `${nameOf(job)} started on version ${first.startedOn ?? 0}, but run ${run.run} took it for ${startedOn}`;
      if (declared < startedOn) yield `version ${declared} ran ${nameOf(job)}, which started on ${startedOn}`;
    }
  }
};

/** Nothing starts, and the job does not complete, until the handler has called every stored step. */
export const storedStepsAreNotDropped: Rule = function* (facts) {
  for (const job of facts.jobs.values()) {
    if (!facts.hasChangedUnder(job)) continue;
    const last = job.runs.at(-1)!;
    const completion = job.sighting.state === "completed" ? [{ run: last, n: Number.POSITIVE_INFINITY }] : [];
    const advances = facts.recent([...job.allSteps.flatMap(({ executions }) => executions), ...completion]);
    for (const step of job.allSteps.filter(({ node }) => isLeaf(node))) {
      const dropping = advances.find(
        ({ run, n }) =>
          run.generation === step.generation &&
          !step.asks.some((ask) => ask.run === run && ask.n < n) &&
          isStoredBefore(facts, step, run),
      );
      if (dropping !== undefined) yield `run ${dropping.run.run} went on without ${nameOf(step)}`;
    }
  }
};

/** Unchanged, guarded or repaired code is blocked only for its version, or by a fault on the job's last attempt. */
export const onlyChangedCodeBlocks: Rule = function* (facts) {
  const [lower, higher] = (facts.program.versioning?.declares ?? []).map((declared) => declared || 1);
  for (const block of facts.inRound("blocked")) {
    const { job: id, reason, text, ends, n } = block;
    const job = facts.jobs.get(id);
    if (job === undefined || isFaultOnLastAttempt(facts, block)) continue;
    const isOlder = ends?.version === 1 && lower !== higher && job.runs.some(({ declared }) => declared === higher);
    const isChanged =
      facts.hasUnguardedEdits(job) && job.runs.some((run) => run.n < n && run.version !== ends?.version);
    if (!isOlder && (reason === "version" || !isChanged || ends?.version === 3)) yield text;
  }
};

/** A run that ends in a block has started no function and no undo. */
export const blockedRunsDoNothing: Rule = function* (facts) {
  for (const { ends } of facts.inRound("blocked")) {
    const begun = facts.all("begin").find(({ run }) => run === ends?.run);
    if (begun !== undefined) yield `run ${begun.run} began ${begun.execution}, and was then blocked`;
  }
};

/** A blocked job is tried again when a worker starts. */
export const newWorkersTryBlockedJobs: Rule = function* (facts) {
  if (!facts.isSteady || facts.inRound("action").some(({ action }) => action.do === "pause")) return;
  for (const { job, at, ends } of facts.inRound("blocked")) {
    const start = facts.inRound("start").find((each) => each.at > at + facts.slackMs);
    const runs = facts.history.events.flatMap((event) => (event.type === "run" && event.job === job ? [event] : []));
    const next = runs[runs.findIndex(({ run }) => run === ends?.run) + 1];
    if (start !== undefined && next !== undefined && next.at > start.at + facts.program.unitMs)
      yield `job ${job} stayed blocked for ${next.at - start.at} ms after ${start.worker} had started`;
  }
};

/** A blocked job is tried again when it is promoted. */
export const promotedJobsAreTried: Rule = function* (facts) {
  if (!facts.isSteady) return;
  for (const { method, job, at, reply } of facts.recent(facts.calls)) {
    if (method !== "promote" || reply?.reply !== "ok") continue;
    const next = facts.history.events.find((event) => event.type === "run" && event.job === job && event.at >= at);
    if (next === undefined || next.at > at + facts.program.unitMs) yield `job ${job} was promoted, but not tried`;
  }
};

/** A retry with `fromStep` discards the steps that blocked the job. */
export const overriddenStepsBlockNoMore: Rule = function* (facts) {
  for (const { method, job, n, reply } of facts.recent(facts.calls)) {
    if (method !== "fromStep" || reply?.reply !== "ok") continue;
    const blocks = facts.inRound("blocked").filter((block) => block.job === job);
    const [before, after] = [blocks.findLast((block) => block.n < n)!, blocks.find((block) => block.n > reply.n)];
    if (after?.text === before.text) yield `after fromStep: ${after.text}`;
  }
};

/** After a cancellation, only undos, hooks and shields run. */
export const cancellationsLast: Rule = function* (facts) {
  for (const job of [...facts.jobs.values()].filter(isNumbered)) {
    for (const step of job.steps.filter(({ place }) => !place.isShielded)) {
      const values = isLeaf(step.node) ? step.gots.filter((got) => got.isNew && isValue(got)) : [];
      const askOf = ({ run }: { run: Run }) => step.asks.find((ask) => ask.run === run)!;
      const late = facts.recent([...step.executions, ...values.map(askOf)]).find(({ run, n }) => n > heardAt(job, run));
      if (late !== undefined) yield `${nameOf(step)} went on after the handler had received its cancellation`;
    }
  }
};

/** An ordinary error that ends a handler after its cancellation fails the clean-up. */
export const errorsAfterCancelAreReported: Rule = function* (facts) {
  for (const job of facts.jobs.values()) {
    const { deathReason, cleanUp, lastError = "" } = job.sighting;
    const runs = facts.recent(job.runs);
    if (deathReason !== "cancelled" || runs.length === 0 || wasKilled(facts, job)) continue;
    const threwLate = (run: Run) => errorIn(run.end) === "own" && run.end!.n > heardAt(job, run);
    if (threwLate(runs.at(-1)!) && facts.program.versioning?.rejects !== true && cleanUp !== "failed")
      yield `${nameOf(job)} threw after its cancellation, but reports ${cleanUp}: ${lastError}`;
  }
};

/** A step that a cancellation refuses fails the clean-up. `cleanUpIsReported` checks that no other step is reported. */
export const refusedStepsAreReported: Rule = function* (facts) {
  for (const job of facts.jobs.values()) {
    const { deathReason, cleanUp, lastError = "" } = job.sighting;
    const last = facts.recent(job.runs).at(-1);
    if (deathReason !== "cancelled" || last === undefined || wasKilled(facts, job)) continue;
    const refused = job.steps.find(
      ({ node, place, asks }) =>
        isLeaf(node) &&
        !place.isShielded &&
        asks.every(({ run, n }) => n > heardAt(job, run)) &&
        asks.some(({ run, n }) => run === last && n < (last.end?.n ?? 0)),
    );
    if (refused !== undefined && (cleanUp !== "failed" || !lastError.includes("did not run after the cancellation")))
      yield `${nameOf(refused)} was refused, but its job reports ${cleanUp}: ${lastError}`;
  }
};

/**
 * A cancelled job is undone even if its code does not match. The engine's word that the code did not match is not
 * enough. `effectsAreUndone` checks that every undo ran.
 */
export const unmatchedCleanUpsAreJustified: Rule = function* (facts) {
  for (const job of [...facts.jobs.values()].filter((each) => facts.diedUnmatched(each))) {
    // A child that ends during the clean-up can still take the handler to the step.
    const isMissed = ({ asks: [first, ...later] }: Step, run: Run) =>
      first !== undefined &&
      first.n < run.n &&
      !later.some((ask) => ask.run === run && !run.gots.some(({ isNew, n }) => isNew && n < ask.n));
    const hasMissed = job.runs.some(
      (run) => run.startedOn && run.version !== 3 && job.steps.some((step) => isMissed(step, run)),
    );
    if (!hasMissed || !mayBeCancelled(facts, job)) yield `${nameOf(job)} gave up its replay for no reason`;
    if (job.sighting.cleanUp !== "failed") yield `${nameOf(job)} did not report that it may have skipped a shield`;
  }
};

/** A closing worker hands its jobs over. Parallel clean-up after the handler's end is not handed over. */
export const closingWorkersStartNothing: Rule = function* (facts) {
  if (!facts.history.hasExactTiming) return;
  for (const { worker, at } of facts.inRound("closing")) {
    for (const step of facts.steps) {
      for (const begun of step.executions.filter(({ run }) => run.worker === worker)) {
        const isLate = begun.at > at + facts.slackMs && begun.n <= (begun.run.end ?? begun).n;
        if (isLate && !isInOpenRace(facts, step, begun))
          yield `${worker} began ${begun.execution} while it was closing`;
      }
    }
  }
};

/** A branch that had to wait for another's function could lose only because its worker was closing. */
export const closingWorkersLetRacesGoOn: Rule = function* (facts) {
  if (!facts.isSteady) return;
  for (const step of facts.steps.filter(({ node, place }) => node.kind === "run" && place.races.length > 0)) {
    const [ask] = step.asks;
    if (ask === undefined || ask.n < facts.round.n || mayBeCancelled(facts, step.job)) continue;
    const { run, at } = ask;
    const dueAt = at + facts.slackMs;
    const isClosing = facts.inRound("closing").some(({ worker, n }) => worker === run.worker && n < ask.n);
    const isBusy = step.job.allSteps
      .flatMap(({ executions }) => executions)
      .filter((other) => other.run === run && other.at <= at && other.finish !== undefined && !other.finish.abort)
      .some((other) => busyUntil(facts, other) > dueAt);
    const hasGoneOn = [...step.executions, ...step.gots, ...(run.end ? [run.end] : [])].some(
      (each) => each.at <= dueAt,
    );
    if (isClosing && isBusy && !hasGoneOn) yield `${run.worker} held ${nameOf(step)} back in a race`;
  }
};

/** `step.has` reports only called steps. `onlyChangedCodeBlocks` notices a stored step that `step.has` denies. */
export const onlyCalledStepsAreStored: Rule = function* (facts) {
  for (const guard of facts.inRound("guard").filter(({ isStored }) => isStored)) {
    const { job, generation } = facts.all("run").find(({ run }) => run === guard.run)!;
    if (
      !facts.jobs
        .get(job)!
        .find(guard.asked, generation)
        ?.asks.some(({ n }) => n < guard.n)
    )
      yield `step.has(${guard.asked}) was true in run ${guard.run}, although no run had called that step`;
  }
};

/** Whether a function began beside another of its run, while a race that it may be a part of had no winner. */
function isInOpenRace(facts: Facts, { job, generation, place }: Step, begun: Execution): boolean {
  const since = begun.at - facts.slackMs;
  const isRunning = (other: Execution) =>
    other !== begun && other.run === begun.run && other.n < begun.n && busyUntil(facts, other) >= since;
  const isUndecided = ({ name }: { name: string }) =>
    !job.find(name, generation)!.gots.some((got) => got.run === begun.run && got.at < since);
  return job.allSteps.some(
    (other) =>
      [...other.executions, ...other.undos].some(isRunning) &&
      (place.races.some(isUndecided) || place.isInPromiseRace || other.place.isInPromiseRace),
  );
}

/** When a function has ended and the codec is done with its result. One that throws is retried for a while. */
function busyUntil({ program }: Facts, { finish }: Execution): number {
  if (finish === undefined) return Number.POSITIVE_INFINITY;
  const isRetried = "value" in finish.outcome && finish.outcome.value === "bigint" && hasOwnCodec(program);
  return finish.at + (isRetried ? CODEC_RETRIES_MS : 0);
}

/** Whether an injected fault has failed the replay. In real time, a busy machine can also make it time out. */
function isFaultOnLastAttempt(facts: Facts, { reason, text, ends, n }: Seen<"blocked">): boolean {
  if (reason !== "error" || (ends?.attempt ?? JOB_ATTEMPTS) < JOB_ATTEMPTS) return false;
  const hasBlip = facts.inRound("action").some((each) => each.action.do === "blip" && each.n < n);
  return (hasBlip || !facts.history.hasExactTiming) && /is away|codec|timeout|timed out/.test(text);
}

function hasGoneOn(facts: Facts, run: Run): boolean {
  const { startedOn, isImplied, job, suspend } = run;
  // An implied version is stored by the first step, without a reply to the handler. A run that throws, crashes or
  // loses its job before then has stored nothing, so only what follows that write shows that it happened.
  if (isImplied) {
    const hasLostJob = facts.all("lease lost").some((lost) => lost.job === job.id && lost.worker === run.worker);
    const isSuspended = suspend !== undefined && !hasLostJob && !mayBeRequeuedBefore(facts, run, suspend);
    return job.allSteps
      .filter(({ node }) => isLeaf(node))
      .flatMap((step) => [...step.gots, ...step.executions, ...(isSuspended ? step.asks : [])])
      .some((event) => event.run === run);
  }
  return startedOn !== undefined;
}

/** A shutdown that reaches its deadline puts the job back, and the server then rejects the run's writes. */
function mayBeRequeuedBefore(facts: Facts, { worker }: Run, event: Seen<"suspend">): boolean {
  const isClosing = facts.all("closing").some((closing) => closing.worker === worker && closing.n < event.n);
  return isClosing && facts.all("exit").some((exit) => exit.worker === worker && exit.how === "cut");
}

/** When a run received its job's cancellation. In a race, the same error can mean a defeat. */
function heardAt(job: Job, { gots, generation }: Run): number {
  const heard = gots.find(
    (got) => errorIn(got) === "cancelled" && job.find(got.step, generation)!.place.races.length === 0,
  );
  return heard?.n ?? Number.POSITIVE_INFINITY;
}

/** Whether the step had a result, a child or an effect to undo, which no retry can have discarded since. */
function isStoredBefore(facts: Facts, step: Step, run: Run): boolean {
  const { node, gots, executions, children, job } = step;
  const signs = [
    ...gots.filter((got) => got.isNew && isValue(got)),
    ...("undo" in node ? executions : []),
    ...children.map(({ runs }) => runs[0]!),
  ];
  return signs.some(
    ({ n }) => n < run.n && !wasDiscarded(facts, step, n) && !facts.hasReopened(job, n, Number.POSITIVE_INFINITY),
  );
}
