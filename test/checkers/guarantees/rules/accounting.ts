/** Guarantees 5, 6 and 8: every call and every job is accounted for, and nothing else stays behind. */

import { type Call, type Facts, mayHaveCompleted, NEVER, nameOf, type Run, sharedKeyOf } from "../facts.ts";
import { isAboutDamagedJob, isNotRead, isRefusedWhileFull, isRefusedWhileUnreadable } from "../folder/folder-facts.ts";
import { type JobSpec, jobsOf, type Options } from "../program.ts";
import { mayReplace } from "./exclusivity.ts";
import { tagsOf } from "./tags.ts";

/** Errors after which a call may have taken effect. */
const UNCERTAIN = /^(?:disconnected|timeout|not_durable|server_busy)$/;

export function* rejectedCallsStoreNothing(facts: Facts): Iterable<string> {
  for (const { step, method, error } of facts.calls) {
    if (error?.code === "crashed") yield `${method} threw an error without a code: ${error.message}`;
    if (error === undefined || /^(?:job_|result_)/.test(error.code)) continue;
    const isDeclared = ["id", "ids", "flow"].some((key) => key in error.details) || step.do === "schedule";
    if (UNCERTAIN.test(error.code) && isDeclared && error.details["sent"] !== false) continue;
    if (isNotRead(error) && isDeclared && error.details["sent"] === true) continue;
    if (error.details["flow"] !== undefined) continue;
    // The items of a bulk that fit under a backlog cap are stored.
    const isPartial = step.do === "addBulk" && error.code === "backlog_full";
    const rejected = isPartial ? (error.details["failed"] as number[]).map((at) => step.jobs[at]!) : jobsOf(step);
    const labels = rejected.map(({ label }) => label);
    const stored = [...facts.runs, ...facts.final].find(({ label }) => labels.includes(label ?? ""));
    if (stored !== undefined) yield `${method} was rejected with ${error.code}, but stored ${nameOf(stored)}`;
  }
}

function isUndecidedRemoval({ method, args: [options] }: Call): boolean {
  return (method === "drain" || method === "clean") && (options as Options | undefined)?.["lanes"] === undefined;
}

/**
 * The operator's calls have valid arguments, so only the connection, a schema, a cap or jobs in lanes can make them
 * throw, or a workflow that would lose work.
 */
export function* operatorCallsSucceed(facts: Facts): Iterable<string> {
  for (const call of facts.calls) {
    const { step, method, error } = call;
    if (error === undefined || jobsOf(step).length > 0) continue;
    if (isRefusedWhileFull(facts, call) || isRefusedWhileUnreadable(facts, call) || isAboutDamagedJob(facts, call))
      continue;
    const isExpected = UNCERTAIN.test(error.code)
      ? facts.hasLostReplies || !facts.history.isVirtual
      : /^invalid_(?:step|payload)$/.test(error.code) ||
        protectsWorkflow(facts, error.details["reason"]) ||
        (error.code === "clean_up_failed" && hasCommitInDoubt(facts, call)) ||
        (method === "retryFlow" && error.details["reason"] === "parent_gave_up") ||
        (error.code === "lane_conflict" && isUndecidedRemoval(call)) ||
        (error.code === "backlog_full" && (method === "runJobScheduler" || method === "reassign"));
    if (!isExpected) yield `${method} threw ${error.code}: ${error.message}`;
  }
}

/** The step "work" has no undo. If it is a commit and has only failed, it may have had a lasting effect. */
function hasCommitInDoubt(facts: Facts, { id = "" }: Call): boolean {
  const runs = facts.runsOf(id);
  const isCommit = runs.some(({ label }) => facts.jobs.get(label)?.workflow?.run?.commit === true);
  const ends = facts
    .eventsOf("step ended")
    .filter((end) => end.step === "work" && runs.some(({ run }) => run === end.run));
  return isCommit && ends.length > 0 && ends.every(({ outcome }) => outcome !== "completed");
}

/** Whether the program has what a refusal protects. `lost-work/` checks exactly which calls are refused. */
function protectsWorkflow({ program, history, calls }: Facts, reason: unknown): boolean {
  // `workflows/recovery/` checks that such a child never ships an unpaid parcel.
  if (reason === "parent_undone")
    return (
      calls.some(({ method }) => method.startsWith("cancel")) || history.events.some(({ type }) => type === "clean-up")
    );
  // `newest-data/` checks that only old data is refused.
  if (reason === "superseded") return /"(?:debounce|replace|keepLastIfActive)":/.test(JSON.stringify(program.steps));
  // A failure hook that has not run is owed too, and only a workflow with a hook has an undo.
  if (reason === "undo_owed") return JSON.stringify(program.steps).includes('"hasHook":true');
  return history.events.some((event) => {
    if (reason === "over") return event.type === "clean-up" && event.of === "undo";
    return reason === "has_messages" && event.type === "step value" && event.value.includes('"name":"go"');
  });
}

export function* schemasAlwaysApply(facts: Facts): Iterable<string> {
  if (!facts.program.queueOptions?.["schemas"]) return;
  for (const run of facts.runs) if (run.isInvalid) yield `${nameOf(run)} ran with data that the schema rejects`;
}

/** Whether this call is allowed to delete the job. */
function mayDelete(facts: Facts, call: Call, job: JobSpec, id: string): boolean {
  const tag = (call.args[0] as Options | undefined)?.["tag"] as string | undefined;
  // A child can go with its parent, and a job that shares a key can have another's tags.
  const isAlone = sharedKeyOf(job) === undefined && !facts.edges.some(({ child }) => child === job);
  if (tag !== undefined && isAlone && !tagsOf(job).includes(tag)) return false;
  if (call.id === undefined) return call.queue === job.queue;
  if (call.id === id) return true;
  const isRecursive =
    call.method === "removeFlow" || (call.args[1] as Options | undefined)?.["removeChildren"] === true;
  // A flow owns the children that it created, and not the jobs that stand in for them.
  const creators = facts.eventsOf("stored").filter((each) => each.id === id && /added|spawned/.test(each.outcome));
  const labels = [job, ...creators].map(({ label }) => label);
  return isRecursive && facts.edges.some(({ child }) => labels.includes(child.label));
}

function mayBeDeleted(facts: Facts, job: JobSpec, id: string, added: Call): boolean {
  const calls = facts.callsTo("remove removeFlow cancel cancelJobs removeJobs drain clean", added.begin);
  const isReplaceable =
    job.opts?.["jobId"] !== undefined && [...facts.jobs.values()].some(({ opts }) => opts?.["replaceFinished"]);
  // A cancelled workflow cancels its children, which deletes those that wait.
  const isCancelledWithParent = [...facts.jobs.values()].some(
    (parent) =>
      parent.workflow !== undefined &&
      (parent.opts?.["deadline"] !== undefined || calls.some(({ method }) => method === "cancelJobs")) &&
      facts.descendantsOf(parent).has(job),
  );
  return isReplaceable || isCancelledWithParent || calls.some((call) => mayDelete(facts, call, job, id));
}

/** Whether a `removeOnFail` applies to the job: its own, its queue's or a worker's, or the count of another job. */
function mayBeForgotten({ program, jobs }: Facts, job: JobSpec): boolean {
  const deletes = (options: unknown) => /"removeOnFail":(?!false)/.test(JSON.stringify(options ?? {}));
  const standsIn = (other: JobSpec) =>
    other === job || (sharedKeyOf(job) !== undefined && sharedKeyOf(job) === sharedKeyOf(other));
  const applies = (other: JobSpec) =>
    standsIn(other)
      ? deletes(other.opts)
      : other.queue === job.queue && typeof other.opts?.["removeOnFail"] === "number";
  const workers = program.steps.filter((step) => step.do === "work" && step.queue === job.queue);
  return deletes([program.queueOptions, workers]) || [...jobs.values()].some(applies);
}

/** Only a crash or a lost reply may lose the report of a death. */
function reportsEveryDeath(facts: Facts): boolean {
  return !facts.hasLostReplies && facts.eventsOf("crash").length === 0;
}

function reasonsReported(facts: Facts, id: string): string[] {
  return facts
    .eventsOf("dead")
    .filter((death) => death.id === id)
    .map(({ reason }) => reason);
}

export function* deathsAreReportedOnce(facts: Facts): Iterable<string> {
  if (!reportsEveryDeath(facts) || facts.eventsOf("leftovers").length === 0) return;
  for (const job of facts.final.filter(({ damage }) => damage !== "data")) {
    const reasons = reasonsReported(facts, job.id).map((reason) => (reason === "child" ? "failed" : reason));
    const isRight = facts.mayHaveRetried(job.id, undefined, NEVER)
      ? job.deathReason === undefined || reasons.includes(job.deathReason)
      : reasons.join() === (job.deathReason ?? "");
    if (!isRight)
      yield `${nameOf(job)} ended as ${job.deathReason ?? job.state}, but was reported as [${reasons.join()}]`;
  }
}

/** Every added job is still stored, has completed, or was deleted by a call or setting that asked for that. */
export function* noJobIsLost(facts: Facts): Iterable<string> {
  const known = new Set([...facts.final, ...facts.runs.filter(mayHaveCompleted)].map(({ id }) => id));
  for (const { job, id, outcome, call } of facts.adds) {
    if (outcome !== "added" || known.has(id) || mayBeDeleted(facts, job, id, call)) continue;
    // A job that a worker has claimed gives way to a new one. `newest-data/` checks that its data then arrives.
    if ([...facts.jobs.values()].some((other) => other !== job && mayReplace(other, job))) continue;
    const mayHaveDied = !reportsEveryDeath(facts) || reasonsReported(facts, id).length > 0;
    if (mayHaveDied && mayBeForgotten(facts, job)) continue;
    // A callback that does not apply completes without running.
    if (job.callback === undefined || job.callback === "onComplete") yield `${nameOf({ ...job, id })} disappeared`;
  }
}

export function* addAndWaitGetsItsResult(facts: Facts): Iterable<string> {
  for (const call of facts.callsTo("addAndWait")) {
    const [job] = jobsOf(call.step) as [JobSpec];
    const ids = [...facts.idsOf(job)];
    const { error, result, end } = call;
    if (end === NEVER || error?.code === "closed") {
      if (facts.eventsOf("leftovers").length > 0) yield `addAndWait of ${job.label} never returned`;
    } else if (error === undefined) {
      if (!ids.includes(result as string)) yield `addAndWait of ${job.label} returned ${String(result)}`;
    } else if (error.code === "job_removed") {
      const since = { ...call, begin: { order: -1, at: 0 } };
      const isDeleted = mayBeDeleted(facts, job, String(error.details["id"]), since) || mayBeForgotten(facts, job);
      // A throttled add joins a job that may have finished and gone long before.
      const isThrottled = /^(?:throttle|once) /.test(sharedKeyOf(job) ?? "");
      // An outage can delay the read of a kept job until its retention has ended.
      const endedEarlier = (run: Run) => mayHaveCompleted(run) && (run.end ?? NEVER).order < call.begin.order;
      const isOutlived = facts.history.isDisrupted && facts.runsOf(String(error.details["id"])).some(endedEarlier);
      if (!isDeleted && !isThrottled && !isOutlived) yield `addAndWait of ${job.label} missed its result`;
    }
  }
}

export function* addAndWaitNamesCancellation(facts: Facts): Iterable<string> {
  // After a retry, the job may have died for another reason.
  if (facts.history.isDisrupted || facts.callsTo("retry retryJobs retryFlow").length > 0) return;
  for (const { error, end } of facts.callsTo("addAndWait")) {
    if (error?.code !== "job_failed") continue;
    const dead = facts.final.find(({ id, state }) => id === error.details["id"] && state === "dead");
    const death = facts.eventsOf("dead").find(({ id }) => id === dead?.id);
    // The wait gives up reading the reason after 500 ms.
    if (dead === undefined || death === undefined || end.at - death.at > 400) continue;
    if ((dead.deathReason === "cancelled") !== (error.details["cancelled"] === true))
      yield `addAndWait said "${error.message}", but the job's deathReason is ${dead.deathReason}`;
  }
}

export function* retentionHolds(facts: Facts): Iterable<string> {
  const keepsAny = /"removeOnComplete"|"callback"/.test(JSON.stringify(facts.program));
  for (const job of facts.final) if (job.state === "completed" && !keepsAny) yield `${nameOf(job)} was kept by default`;
  for (const { job, id, outcome, call } of facts.adds) {
    const isOwn =
      outcome === "added" &&
      facts.runsOf(id).every(({ label }) => label === job.label) &&
      sharedKeyOf(job) === undefined;
    if (
      !isOwn ||
      job.opts?.["removeOnComplete"] !== false ||
      mayBeDeleted(facts, job, id, call) ||
      mayBeForgotten(facts, job)
    )
      continue;
    if (!facts.final.some((each) => each.id === id))
      yield `${nameOf({ ...job, id })} was deleted despite removeOnComplete: false`;
  }
}

export function* nothingStaysBehind(facts: Facts): Iterable<string> {
  for (const { names } of facts.eventsOf("leftovers")) for (const name of names) yield `${name} outlived all jobs`;
}

export function* streamsAcceptSeveralWriters(facts: Facts): Iterable<string> {
  for (const { step, result } of facts.callsTo("append")) {
    if (step.do !== "append" || result === undefined || result === 2 * step.count) continue;
    yield `a stream stored ${JSON.stringify(result)} of ${2 * step.count} records`;
  }
}
