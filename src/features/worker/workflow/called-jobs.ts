/**
 * The jobs that a workflow waits for: finds those that keep failing, and wakes them.
 *
 * A called plain job has no journal, so it is never listed as blocked itself. It only goes on retrying. Its parent
 * looks at it from time to time, and is blocked in its place.
 */

import { ifDenied } from "../../../core/engine/connection-errors.ts";
import type { Engine } from "../../../core/engine/engine.ts";
import { type JobPlace, readEach, readFields } from "../../command/job-place.ts";
import { QueueKeys } from "../../command/queue-keys.ts";
import { promoteJob } from "../../flow/actions/job-actions.ts";
import { readChildrenIn, readFirstChildren } from "../../flow/read/child-pages.ts";
import { type Child, placeOf } from "../../flow/read/flow-children.ts";
import { isCalled, readOverrides } from "../../job/stored-options.ts";
import { tryBlockedJob } from "../../recovery/retry/blocked-jobs.ts";
import { type Candidate, type JobSummary, readCandidate } from "../../search/job-summary.ts";
import type { Failing, Resumption } from "../../steps/hosting.ts";

/** How many of the oldest unfinished children and their descendants one look examines. */
const EXAMINED_MAX = 50;

/** A descendant that has failed. `root` is the workflow's own child that is this job, or that waits for it. */
export interface FailingJob extends Failing {
  readonly child: JobPlace;
  readonly root: Child;
  readonly job: JobSummary;
}

/** Returns the descendants that are blocked by an error, or that are plain jobs and have failed `attempts` times. */
export async function findFailingJobs(engine: Engine, parent: JobPlace, attempts: number): Promise<FailingJob[]> {
  const found = await readFailingJobs(engine, parent, EXAMINED_MAX);
  return found.filter(({ job, stopped }) => job.isWorkflow || stopped !== undefined || job.attempt >= attempts);
}

/** Has every descendant that waits after a failure tried now. A workflow among them then wakes its own. */
export async function wakeFailingJobs(engine: Engine, parent: JobPlace, how: Resumption): Promise<void> {
  await readEach(await readFailingJobs(engine, parent, Infinity), async ({ child, job, stopped }) => {
    if (how === "try" && job.isWorkflow) await tryBlockedJob(engine, child);
    else if (how === "try" || stopped === undefined) await promoteJob(engine, child, job.attempts);
  });
}

/** Has the cancelled workflows among the descendants try their failing undos now, even if those tries have stopped. */
export async function wakeCancelledJobs(engine: Engine, parent: JobPlace): Promise<void> {
  await readEach(await readFailingJobs(engine, parent, Infinity), async ({ child, job }) => {
    if (job.isCancelled === true) await tryBlockedJob(engine, child);
  });
}

async function readFailingJobs(engine: Engine, parent: JobPlace, most: number): Promise<FailingJob[]> {
  const found: FailingJob[] = [];
  const parents: { readonly job: JobPlace; readonly root?: Child }[] = [{ job: parent }];
  let left = most;
  for (const { job, root } of parents) {
    if (left <= 0) break;
    const children =
      most === Infinity
        ? await readChildrenIn(engine, job, "open")
        : (await readFirstChildren(engine, job, { open: left })).children;
    left -= children.length;
    await readEach(children, async (each) => {
      const child = placeOf(each);
      const read = await readCandidate(engine, new QueueKeys(child.queueName), child.id).catch(ifDenied);
      if (read?.job.state === "awaiting_children") parents.push({ job: child, root: root ?? each });
      const failure = read && (await failureOf(engine, child, read));
      const subject = `The called job ${child.id}`;
      if (read && failure) found.push({ ...failure, subject, child, root: root ?? each, job: read.job });
    });
  }
  return found;
}

async function failureOf(
  engine: Engine,
  place: JobPlace,
  { job: { state, blocked, isWorkflow, isRetrying }, lastError, hasStopped }: Candidate,
): Promise<Pick<Failing, "error" | "stopped"> | undefined> {
  // One that has just been woken still says that its tries have stopped.
  if (blocked?.error !== undefined)
    return { error: blocked.error, stopped: state === "scheduled" ? blocked.stopped : undefined };
  if (isWorkflow || lastError === undefined || !(isRetrying || hasStopped || state === "active")) return undefined;
  const [opts = ""] = await readFields(engine, place, "opts");
  if (!isCalled(opts) || (readOverrides(opts).attempts !== undefined && !hasStopped)) return undefined;
  return { error: lastError, stopped: hasStopped ? "expired" : undefined };
}
