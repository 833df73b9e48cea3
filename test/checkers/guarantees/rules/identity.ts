/** What idempotency and fencing rest on: one ID for one piece of work, and rising tokens. */

import { type Facts, mayHaveCompleted, nameOf, type Run } from "../facts.ts";
import { mayBeResent } from "./exclusivity.ts";

export function* workHasOneId(facts: Facts): Iterable<string> {
  // An extra run of a scheduler is new work, even in the same millisecond as another.
  const extra = facts.callsTo("runJobScheduler").map(({ args }) => args[0]);
  // A failover can leave a scheduler whose upsert was rejected without the number that its job IDs come from.
  for (const { step, error } of facts.history.isDisrupted ? facts.calls : []) {
    if (step.do === "schedule" && error !== undefined) extra.push(step.template.label);
  }
  // Messages start their job as often as they need to.
  for (const { step } of facts.callsTo("send")) if (step.do === "send") extra.push(step.jobs[0]?.label);
  for (const run of facts.runs.filter(({ label }) => facts.jobs.has(label) && !extra.includes(label))) {
    const other = facts.runs.find(({ work, id }) => work === run.work && id !== run.id);
    if (other !== undefined && !isAddedAgain(facts, run)) yield `${run.work} ran as ${run.id} and as ${other.id}`;
  }
}

/** Whether a resent add stored this child's parent again after its completion or removal, which adds new children. */
function isAddedAgain(facts: Facts, { work }: Run): boolean {
  const parentRuns = facts.runsOf(/ of (JOB\w+)$/.exec(work)?.[1] ?? "");
  if (parentRuns.some((run) => mayBeResent(facts, run) && isDrainedDuringAdd(facts, run))) return true;
  const first = parentRuns.findIndex((run) => mayHaveCompleted(run) && mayBeResent(facts, run));
  return first >= 0 && parentRuns.slice(first + 1).some(({ token }) => token === 1);
}

function isDrainedDuringAdd(facts: Facts, run: Run): boolean {
  const add = facts.adds.find(({ id }) => id === run.id);
  return add !== undefined && facts.callsTo("drain", run.start, add.call.end).some(({ queue }) => queue === run.queue);
}

export function* tokensAreUnique(facts: Facts): Iterable<string> {
  for (const run of facts.runs) {
    // A resent add stores a new job if the first has completed and gone, as docs/guide/adding-jobs.md says.
    const before = facts.runsOf(run.id).filter(({ start }) => start.order < run.start.order);
    // The late acknowledgement of an earlier copy has the same token, so it can complete a run that is still going.
    const wasCompleted = ({ start }: typeof run) =>
      facts
        .eventsOf("completed")
        .some(({ id, order }) => id === run.id && order > start.order && order < run.start.order);
    const earlier = before.slice(
      before.findLastIndex((other) => (mayHaveCompleted(other) || wasCompleted(other)) && mayBeResent(facts, other)) +
        1,
    );
    // A run that has lost its lease may start late.
    const clash = earlier.find(({ token }) => token === run.token || (token > run.token && !run.isCutOff));
    if (clash !== undefined) yield `${nameOf(run)} ran with token ${run.token} after token ${clash.token}`;
  }
}

export function* completedJobsStayCompleted(facts: Facts): Iterable<string> {
  for (const completed of facts.eventsOf("completed")) {
    const [first, ...later] = facts.runsOf(completed.id);
    const again = later.find(({ start, isCutOff }) => start.order > completed.order && !isCutOff);
    if (
      first === undefined ||
      again === undefined ||
      mayBeResent(facts, first) ||
      facts.mayHaveRetried(completed.id, first.start, again.start)
    )
      continue;
    yield `${nameOf(again)} ran again after its worker had reported it completed`;
  }
}
