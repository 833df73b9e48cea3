/** Samples the children that a job waits for, to tell whether they are failing and why. */

import { ifDenied } from "../../core/engine/connection-errors.ts";
import type { Engine } from "../../core/engine/engine.ts";
import type { FailingChildren } from "../admin/explain-reasons.ts";
import { type JobPlace, readEach } from "../command/job-place.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { readFirstChildren } from "../flow/read/child-pages.ts";
import { openChildren, placeOf } from "../flow/read/flow-children.ts";
import { withCause } from "../job/error-line.ts";
import { type Candidate, readCandidate } from "./job-summary.ts";
import { withStepFailures } from "./workflow-steps.ts";

/** The bounds of one sample: children, the jobs below them in all and of each parent, and the steps that it reads. */
const CHILDREN_MAX = 50;
const DESCENDANTS_MAX = 100;
const DESCENDANTS_PER_JOB_MAX = 10;
const JOURNAL_BYTES_MAX = 4 * 1024 * 1024;

type Cause = FailingChildren["cause"];

interface Sample {
  readonly engine: Engine;
  descendantsLeft: number;
  bytesLeft: number;
}

/** Examines the oldest unfinished children. Returns `undefined` if none of them fails. */
export async function readFailingChildren(engine: Engine, parent: JobPlace): Promise<FailingChildren | undefined> {
  const open = await openChildren(engine, parent.queueName, parent.id);
  if (open === 0) return undefined;
  const sample: Sample = { engine, descendantsLeft: DESCENDANTS_MAX, bytesLeft: JOURNAL_BYTES_MAX };
  const causes: (Cause | undefined)[] = [];
  for (const child of await readChildren(engine, parent, CHILDREN_MAX)) {
    if (sample.bytesLeft <= 0 || sample.descendantsLeft <= 0) break;
    causes.push(await causeOf(sample, ...child).catch(ifDenied));
  }
  const [cause, ...others] = causes.filter((each) => each !== undefined);
  return cause && { count: others.length + 1, sampled: causes.length, open: Math.max(open, causes.length), cause };
}

async function readChildren(engine: Engine, parent: JobPlace, most: number): Promise<[string, Candidate][]> {
  const { children = [] } = (await readFirstChildren(engine, parent, { open: most }).catch(ifDenied)) ?? {};
  const found = await readEach(children.map(placeOf), async ({ id, queueName }): Promise<[string, Candidate][]> => {
    const child = await readCandidate(engine, new QueueKeys(queueName), id).catch(ifDenied);
    return child === undefined ? [] : [[queueName, child]];
  });
  return found.flat();
}

/** Returns a job's own failure, or else the first one below it. */
async function causeOf(sample: Sample, queueName: string, child: Candidate): Promise<Cause | undefined> {
  const { engine } = sample;
  const { candidates, bytes } = await withStepFailures({ engine, queue: queueName }, [child]);
  sample.bytesLeft -= bytes;
  const { id, state, attempt, blocked, isRetrying, error, errorCause } = (candidates[0] ?? child).job;
  if (blocked !== undefined) return { id, queueName, isBlocked: true, error: blocked.message };
  if (
    error !== undefined &&
    (isRetrying || child.hasStopped || state === "dead" || (state === "active" && attempt > 1))
  )
    return { id, queueName, isBlocked: false, error: withCause(error, errorCause) };
  if (!child.isAtStep && state !== "awaiting_children") return undefined;
  const most = Math.min(DESCENDANTS_PER_JOB_MAX, sample.descendantsLeft);
  const below = most > 0 ? await readChildren(engine, { id, queueName }, most) : [];
  sample.descendantsLeft -= below.length;
  for (const each of below) {
    const cause = sample.bytesLeft > 0 ? await causeOf(sample, ...each) : undefined;
    if (cause !== undefined) return cause;
  }
  return undefined;
}
