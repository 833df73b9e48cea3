/** A full or unreadable folder only makes work wait, and a damaged value harms only its own job. */

import { type Facts, type Moment, NEVER, nameOf, type Run } from "../facts.ts";
import {
  FULL_CODES,
  isDamaged,
  isHarmed,
  isRefusedWhileFull,
  isRefusedWhileUnreadable,
  waitsForSpace,
} from "../folder/folder-facts.ts";
import { jobsOf } from "../program.ts";
import { mayBeResent } from "./exclusivity.ts";

/** A step's result leaves at least half of the reserve, which is a tenth. Small writes of the same tick take some. */
const FREE_SHARE_MIN = 0.045;

export function* waitingStepsDoNotTimeOut(facts: Facts): Iterable<string> {
  for (const { run, from, to } of waitsForSpace(facts)) {
    if (isInterrupted(facts, run, to)) continue;
    if (run.abort?.code === "job_timeout" && run.abort.order > from.order && run.abort.order <= to.order)
      yield `${nameOf(run)} timed out while its step waited for disk space`;
  }
}

export function* waitingStepsRunOnce(facts: Facts): Iterable<string> {
  for (const { run, from } of waitsForSpace(facts)) {
    const runs = facts.runsOf(run.id).map((each) => each.run);
    const again = facts
      .eventsOf("step ran")
      .find(({ step, order, run: other }) => step === "large" && order > from.order && runs.includes(other));
    if (again === undefined || isInterrupted(facts, run, again)) continue;
    if (facts.mayHaveRetried(run.id, from, again) || mayBeResent(facts, run)) continue;
    yield `the step of ${nameOf(run)} ran again after it had waited for disk space`;
  }
}

/** Whether its worker crashed or was closed. Then a result that is not stored yet can be lost. */
function isInterrupted(facts: Facts, { worker }: Run, until: Moment): boolean {
  const faults = facts.calls.filter(({ method, begin }) => method === "close" && begin.order < until.order);
  return (
    faults.some(({ step }) => "worker" in step && step.worker === worker) ||
    facts.eventsOf("crash").some((crash) => crash.worker === worker && crash.order < until.order)
  );
}

/** A job that has waited for space fails, and cleans up, only for a reason that it would have had anyway. */
export function* waitingIsNoFailure(facts: Facts): Iterable<string> {
  const waited = new Map(waitsForSpace(facts).map(({ run }) => [run.id, run]));
  yield* failuresOf(facts, waited.values(), "it waited for disk space");
}

/** The same holds for every workflow while reads fail. Nor does its step run again. */
export function* readFaultsAreNoFailure(facts: Facts): Iterable<string> {
  if (facts.program.folder?.trouble !== "read faults") return;
  const workflows = facts.runs.filter(
    (run) => facts.jobs.get(run.label)?.workflow !== undefined && facts.runsOf(run.id)[0] === run,
  );
  yield* failuresOf(facts, workflows, "reads failed");
  for (const first of workflows) {
    if (hasOwnReasonToFail(facts, first) || facts.runsOf(first.id).some((run) => mayBeResent(facts, run))) continue;
    const runs = facts.runsOf(first.id).map(({ run }) => run);
    const count = facts.eventsOf("step ran").filter(({ step, run }) => step === "large" && runs.includes(run)).length;
    if (count > 1) yield `the step of ${nameOf(first)} ran ${count} times because reads failed`;
  }
}

/** Without this rule, the exceptions for a damaged job would excuse it. */
export function* readFaultsDamageNothing(facts: Facts): Iterable<string> {
  if (facts.program.folder?.trouble !== "read faults") return;
  for (const { key } of facts.eventsOf("damage")) yield `a value of ${key} was given up because reads failed`;
  for (const job of facts.final) if (job.damage !== undefined) yield `${nameOf(job)} is damaged because reads failed`;
  for (const { type, ...event } of facts.history.events)
    if (JSON.stringify(event).includes("folder_damaged")) yield `a ${type} event has the code folder_damaged`;
}

function* failuresOf(facts: Facts, firstRuns: Iterable<Run>, cause: string): Iterable<string> {
  for (const first of firstRuns) {
    if (hasOwnReasonToFail(facts, first)) continue;
    const { id } = first;
    const runs = facts.runsOf(id);
    const final = facts.final.filter((job) => job.id === id);
    if ([...runs, ...final].some(({ failures = 0 }) => failures > 0) || final.some(({ state }) => state === "dead"))
      yield `${nameOf(first)} used an attempt because ${cause}`;
    for (const { run, of } of facts.eventsOf("clean-up"))
      if (runs.some((each) => each.run === run)) yield `${nameOf(first)} ran its ${of} because ${cause}`;
  }
}

function hasOwnReasonToFail(facts: Facts, first: Run): boolean {
  const job = facts.jobs.get(first.label);
  if (job === undefined || job.misstep !== undefined || (job.workflow?.failures ?? 0) > 0) return true;
  if (job.opts?.["deadline"] !== undefined) return true;
  if (facts.edges.some(({ parent, child }) => parent === job || child === job)) return true;
  if (facts.callsTo("cancel cancelJobs updateData").some(({ id = first.id }) => id === first.id)) return true;
  // A run reports its end before its steps, so this is a timeout of the work that comes before them.
  const isTooSlow = (run: Run) => run.abort?.code === "job_timeout" && run.stop.order === run.abort.order;
  return facts.runsOf(first.id).some((run) => isTooSlow(run) || isInterrupted(facts, run, NEVER));
}

export function* onlyFullFoldersRefuse(facts: Facts): Iterable<string> {
  for (const call of facts.calls) {
    const { method, error } = call;
    if (error === undefined || !FULL_CODES.test(error.code) || isRefusedWhileUnreadable(facts, call)) continue;
    if (/^(?:cancel|remove|drain|clean)/.test(method)) yield `${method} would free space, but threw ${error.code}`;
    else if (!isRefusedWhileFull(facts, call)) yield `${method} threw ${error.code} although there was room`;
  }
}

export function* noWriteTakesTheLastOfTheDisk(facts: Facts): Iterable<string> {
  for (const { leastFreeBytes } of facts.eventsOf("folder")) if (leastFreeBytes <= 0) yield "a write filled the disk";
  for (const { freeShare } of facts.eventsOf("result stored"))
    if (freeShare < FREE_SHARE_MIN) yield `a step's result left ${(100 * freeShare).toFixed(1)}% of the disk free`;
}

export function* valuesArriveUnchanged(facts: Facts): Iterable<string> {
  for (const { run, of } of facts.eventsOf("wrong value"))
    yield `${nameOf(facts.runs.find((each) => each.run === run) ?? { id: run })} received a changed ${of}`;
  if (facts.program.folder === undefined) return;
  for (const { type, ...event } of facts.history.events)
    if (JSON.stringify(event).includes("echomq.damaged")) yield `a ${type} event has the marker of a damaged value`;
}

/** `onlyHandlersUseAttempts` and `everyJobFinishes` cover the jobs that fail or stay without a run. */
export function* damageHarmsOnlyItsJob(facts: Facts): Iterable<string> {
  for (const { id, key } of facts.eventsOf("damage")) if (id === undefined) yield `the log names no job for ${key}`;
  for (const { run: name, code } of facts.eventsOf("end")) {
    const run = code === "folder_damaged" ? facts.runs.find((each) => each.run === name) : undefined;
    if (run !== undefined && !isHarmed(facts, run)) yield `${nameOf(run)} failed because of another job's damage`;
  }
  // A job that ends with unread messages of `send` gets a successor with a copy of its data, which never runs.
  const senders = facts.callsTo("send").flatMap(({ step }) => jobsOf(step));
  const mayBeCopied = senders.some((job) => [...facts.idsOf(job)].some((id) => isDamaged(facts, id)));
  for (const job of facts.final) {
    if (job.damage === undefined || isHarmed(facts, job) || (mayBeCopied && job.label === undefined)) continue;
    yield `the log does not name ${nameOf(job)} as damaged`;
  }
}

export function* foldersOpenAgain(facts: Facts): Iterable<string> {
  for (const { openError } of facts.eventsOf("folder")) if (openError !== undefined) yield openError;
}

export function* reservationsEnd(facts: Facts): Iterable<string> {
  for (const { excessReservedBytes } of facts.eventsOf("folder"))
    if (excessReservedBytes > 0) yield `${excessReservedBytes} bytes of heap stay reserved for no unstarted workflow`;
}
