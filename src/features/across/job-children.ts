/** Finds every job that a job has added as its child, in the queue and in history. */

import { textOf } from "../../protocol/bytes.ts";
import { type JobPlace, readEach } from "../command/job-place.ts";
import type { QueuePlace } from "../command/queue-keys.ts";
import { childOf, isOwnChild, placeOf } from "../flow/read/flow-children.ts";
import type { PastJob } from "../history/past-job.ts";
import { type CancelledJob, CancelledTree, readAddedChildren } from "../recovery/cancel/cancelled-tree.ts";
import { PREFIX } from "../steps/reading.ts";

/** With `hasSteps`, also the descendants that have lost their parent to the workflow's cancellation. */
export async function readChildren({ engine }: QueuePlace, job: JobPlace, hasSteps: boolean): Promise<JobPlace[]> {
  const children = await readAddedChildren(engine, job);
  if (!hasSteps) return children;
  const tree = new CancelledTree(engine, job);
  const records = await readEach([...(await tree.readIds())], (id) => tree.read({ ...job, id }));
  return [...children, ...records.flatMap((record) => record?.children ?? [])];
}

/** Like {@link readChildren}, for one ending. */
export async function pastChildren({ engine, queue }: QueuePlace, job: PastJob): Promise<JobPlace[]> {
  const listed = hashOf(job, "children").map((entry) => childOf(engine, queue, entry));
  const own = await readEach(listed, async (child) => ((await isOwnChild(engine, child)) ? placeOf(child) : []));
  const records = hashOf(job, "steps").filter(([field]) => field.startsWith(PREFIX.below));
  return [...own.flat(), ...records.flatMap(([, record]) => (JSON.parse(textOf(record)) as CancelledJob).children)];
}

/** Whether an ending lists any child. */
export function hadChildren({ sideKeys }: PastJob): boolean {
  return sideKeys.some(({ suffix }) => suffix === "children");
}

function hashOf({ sideKeys }: PastJob, suffix: string): [string, string][] {
  const items = sideKeys.flatMap((key) => (key.suffix === suffix ? key.items.map(String) : []));
  return items.flatMap((field, at) => (at % 2 === 0 ? [[field, items[at + 1] ?? ""] as [string, string]] : []));
}
