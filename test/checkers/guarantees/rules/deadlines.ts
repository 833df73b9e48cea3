/** Guarantee 3: timeouts, attempts and expiry refer to the handler's real start. */

import { type Facts, type Moment, NEVER, nameOf, type Run, sharedKeyOf } from "../facts.ts";
import { isDamaged } from "../folder/folder-facts.ts";
import { EXTENSIONS_MAX } from "../freezes.ts";
import { ATTEMPTS_DEFAULT, type Options } from "../program.ts";

/** In real time, a timer can be set a moment before the handler reports its start. */
const EARLY_MS_MAX = 250;

export function timeoutOf(facts: Facts, run: Run): number {
  const worker = facts.worker(run.worker);
  // The `timeout` of a batch worker limits the wait for a batch.
  const options = worker?.isBatch ? {} : (worker?.options ?? {});
  const timeout =
    facts.jobs.get(run.label)?.opts?.["timeout"] ??
    (options["timeouts"] as Options | undefined)?.[run.name] ??
    options["timeout"];
  return (timeout ?? Number.POSITIVE_INFINITY) as number;
}

/** How long a run had lasted when its job was cancelled, or 0. That restarts the timeout of a replay. */
function msUntilCancelled(facts: Facts, run: Run): number {
  const deadlines = facts.adds
    .filter(({ id, job }) => id === run.id && job.opts?.["deadline"] !== undefined)
    .map(({ job, call }) => call.end.at + Number(job.opts?.["deadline"]));
  const calls = facts.callsTo("cancel cancelJobs", run.start, run.stop).filter(({ id = run.id }) => id === run.id);
  const times = [...deadlines, ...calls.map(({ end }) => end.at)].filter((at) => at >= run.start.at);
  // The history shows a cancellation by a parent only when the handler hears of it.
  if (run.abort?.code === "cancelled") times.push(run.abort.at);
  const [first = run.start.at] = times.filter((at) => at <= run.stop.at).sort((one, other) => one - other);
  return first - run.start.at;
}

export function* timeoutsStartWithTheHandler(facts: Facts): Iterable<string> {
  const { isVirtual } = facts.history;
  for (const run of facts.runs) {
    const timeoutMs = timeoutOf(facts, run);
    const ranMs = Math.min(run.stop.at, facts.history.events.at(-1)!.at) - run.start.at;
    // A run with steps reports its end before them.
    const hasSteps = facts.jobs.get(run.label)?.workflow !== undefined;
    if (run.abort?.code === "job_timeout" && !hasSteps && ranMs < timeoutMs - (isVirtual ? 0 : EARLY_MS_MAX)) {
      yield `${nameOf(run)} timed out after ${ranMs} of its ${timeoutMs} ms`;
    }
    // A handler learns that its job is suspended only after the lanes that wait for it have been told.
    const slackMs = facts.slackMs * (run.outcome === "suspended" ? 4 : 1);
    // Waiting in place for a permit uses none of the timeout.
    const waitMs = facts.jobs.get(run.label)?.permit === undefined ? 0 : Number(facts.program.limiter?.maxWait ?? 0);
    const frozenMs = facts.frozenMs(run, run.start.at, run.start.at + ranMs);
    const extendedMs = Math.min(frozenMs, (EXTENSIONS_MAX * timeoutMs) / 2);
    const restartedMs = hasSteps && run.token > 1 ? Math.min(timeoutMs, msUntilCancelled(facts, run)) : 0;
    if (ranMs - frozenMs > timeoutMs + extendedMs + waitMs + restartedMs + slackMs)
      yield `${nameOf(run)} ran for ${ranMs} ms with a timeout of ${timeoutMs} ms`;
  }
}

/** A timeout leaves out ten reads of children, each of which takes up to three round trips. */
export function* pollingHidesNoHang(facts: Facts): Iterable<string> {
  const excusedMs = 10 * 3 * (facts.program.latencyMs ?? 0);
  for (const event of facts.eventsOf("polled")) {
    const run = facts.runs.find((each) => each.run === event.run);
    if (run === undefined || run.isCutOff || event.ms <= timeoutOf(facts, run) + excusedMs + facts.slackMs) continue;
    yield `${nameOf(run)} polled its children for ${event.ms} ms with a timeout of ${timeoutOf(facts, run)} ms`;
  }
}

function hasFailed(facts: Facts, run: Run): boolean {
  if (run.outcome === "threw" || /job_timeout|cancelled/.test(run.abort?.code ?? "")) return true;
  // A sandbox that is busy at its timeout is terminated before it can report anything, or ends before it hears of it.
  const isSandboxed = facts.worker(run.worker)?.options?.["sandbox"] !== undefined;
  const timeoutMs = timeoutOf(facts, run);
  // A workflow reports `suspended` before its first step, so only its next run shows by when it had ended.
  const next = facts.runsOf(run.id).find(({ start }) => start.order > run.start.order);
  const end = run.outcome === "suspended" ? (next?.start ?? NEVER) : (run.end ?? run.stop);
  return isSandboxed && Number.isFinite(timeoutMs) && end.at - run.start.at >= timeoutMs;
}

/** Neither waiting nor trouble on the server's side uses an attempt. */
export function* onlyHandlersUseAttempts(facts: Facts): Iterable<string> {
  const failedBefore = (id: string, { order }: Moment) =>
    facts.runsOf(id).filter((run) => run.start.order < order && hasFailed(facts, run)).length;
  const counts = [
    ...facts.runs.map((run) => ({ ...run, seen: run.start })),
    ...facts.final.map((job) => ({ ...job, seen: NEVER })),
  ];
  for (const { id, label, failures = 0, seen, ...rest } of counts) {
    if (isDamaged(facts, id)) continue;
    const failed = failedBefore(id, seen);
    // A child's failure, a cancellation or an expiry ends a job without a handler.
    // A job whose data was replaced has lost its label.
    const isParent = facts.edges.some(({ parent }) => parent.label === label || facts.idsOf(parent).has(id));
    const isEnded = "deathReason" in rest && (rest.deathReason !== "failed" || isParent);
    // After a timeout, a hook needs one more run, whose end is the job's death and counts like a failure.
    const hasHook = facts.jobs.get(label)?.workflow?.hasHook === true;
    const diedInCleanUp =
      "deathReason" in rest && hasHook && facts.runsOf(id).some(({ abort }) => abort?.code === "job_timeout");
    if (failures > failed + (isEnded || diedInCleanUp ? 1 : 0))
      yield `${nameOf({ id, label })} has ${failures} failures, but its handler failed ${failed} times`;
    else if ("deathReason" in rest && rest.deathReason === "failed" && !isParent && failed === 0) {
      yield `${nameOf({ id, label })} died although its handler never failed`;
    }
  }
}

/** Unless a program sets `attempts`, a job that keeps failing dies of its tenth error, on every kind of worker. */
export function* jobsGetTheDefaultAttempts(facts: Facts): Iterable<string> {
  const { queueOptions, steps } = facts.program;
  const workers = steps.filter((step) => step.do === "work");
  if (JSON.stringify([queueOptions, workers]).includes('"attempts"')) return;
  for (const { id, label, failures, deathReason } of facts.final) {
    const job = facts.jobs.get(label);
    if (deathReason !== "failed" || job?.misstep?.does !== "fail" || isDamaged(facts, id)) continue;
    // A step or a child can end a job in other ways, and a shared ID can give it another add's options.
    const isPlain = job.workflow === undefined && !facts.edges.some(({ parent }) => parent === job);
    if (!isPlain || job.opts?.["attempts"] !== undefined || sharedKeyOf(job) !== undefined) continue;
    if (failures !== ATTEMPTS_DEFAULT) yield `${nameOf({ id, label })} died after ${failures} failures`;
  }
}

/** Whether a limiter sent the run back to its queue without a permit. Such a job has not started. */
function wasRefused(facts: Facts, run: Run): boolean {
  const needsPermit = facts.program.limiter !== undefined && facts.jobs.get(run.label)?.permit !== undefined;
  const hadPermit = facts.eventsOf("permit").some((event) => event.run === run.run);
  return needsPermit && !hadPermit && run.outcome === "postponed";
}

export function* expiryRunsUntilTheStart(facts: Facts): Iterable<string> {
  for (const { job, id, outcome, call } of facts.adds) {
    const { expireIn, ttl = expireIn, delay = 0 } = (job.opts ?? {}) as Record<string, number | undefined>;
    const first = facts.runsOf(id).find((run) => !wasRefused(facts, run));
    if (ttl === undefined || first === undefined || outcome !== "added" || first.label !== job.label) continue;
    if (facts.mayHaveRetried(id, undefined, first.start)) continue;
    const isExpired = facts.final.some(
      (each) => each.id === id && each.label === job.label && each.deathReason === "expired",
    );
    if (isExpired && !first.isCutOff && !facts.mayHaveRetried(id, undefined, NEVER) && !facts.hasLostReplies)
      yield `${nameOf(first)} expired after it had started`;
    // These jobs fall due at a time that the history does not show.
    const isParent = facts.edges.some(({ parent, of }) => parent === job && of === "children");
    const isRescheduled =
      /burst|keep-last/.test(sharedKeyOf(job) ?? "") || facts.callsTo("changeDelay").some((each) => each.id === id);
    // The server cannot know whether a crashed or frozen process had started a job that it claimed.
    const mayBeOrphaned =
      (facts.program.freezing?.isAlone === false && first.stalled > 0) ||
      facts.eventsOf("crash").some(({ order }) => order > call.begin.order && order < first.start.order);
    const lateMs = first.start.at - (call.end.at + delay + ttl);
    if (lateMs > facts.slackMs && !isParent && !isRescheduled && !mayBeOrphaned && !facts.hasLostReplies) {
      yield `${nameOf(first)} started ${lateMs} ms after its expiry`;
    }
  }
}

/** That its slot is freed shows in the other jobs, which would never finish. */
export function* stuckHandlersShowInHealth(facts: Facts): Iterable<string> {
  for (const run of facts.runs) {
    if (facts.history.isVirtual && run.stuck === 0 && run.abort?.code === "job_timeout") {
      yield `health() does not show the stuck handler of ${nameOf(run)}`;
    }
  }
}

/** No handler starts after its job's deadline, except to clean up, and no job is ended before it. */
export function* deadlinesHold(facts: Facts): Iterable<string> {
  for (const { job, id, outcome, call } of facts.adds) {
    const deadline = job.opts?.["deadline"] as number | undefined;
    if (deadline === undefined || outcome !== "added" || sharedKeyOf(job) !== undefined) continue;
    const mayBeCancelled = facts.callsTo("cancel cancelJobs").length > 0 || facts.edges.length > 0;
    for (const run of facts.history.isVirtual ? facts.runsOf(id) : []) {
      if (run.abort?.code === "cancelled" && run.abort.at < call.begin.at + deadline && !mayBeCancelled)
        yield `${nameOf(run)} was aborted before its deadline`;
      const [dueAt, stopAt] = [call.end.at + deadline, Math.min(run.stop.at, facts.history.events.at(-1)!.at)];
      // A frozen process cannot stop a handler, but it must not start one afterwards.
      const lateMs = stopAt - dueAt - facts.frozenMs(run, Math.max(dueAt, run.start.at), stopAt);
      const isExcused =
        job.workflow !== undefined || facts.hasLostReplies || facts.mayHaveRetried(id, undefined, run.stop);
      if (lateMs > 2 * facts.slackMs && !isExcused) yield `${nameOf(run)} ran until ${lateMs} ms after its deadline`;
    }
  }
}

/** The words of a reason decide nothing: a job dies of a deadline only if it has one, or a job above it may have. */
export function* onlyDeadlinesCountAsDeadlines(facts: Facts): Iterable<string> {
  const hasDeadlines = JSON.stringify(facts.program).includes('"deadline":');
  for (const { id, label, deathReason } of facts.final) {
    const job = facts.jobs.get(label);
    if (deathReason !== "deadline" || job?.opts?.["deadline"] !== undefined) continue;
    const isOnItsOwn = job !== undefined && sharedKeyOf(job) === undefined && facts.edges.length === 0;
    if (!hasDeadlines || isOnItsOwn) yield `${nameOf({ id, label })} died of a deadline that it did not have`;
  }
}
