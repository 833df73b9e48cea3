/** Finds the pauses that hold a job, or the jobs that it waits for. A parent's own queue shows nothing of those. */

import { ifDenied } from "../../core/engine/connection-errors.ts";
import type { Engine } from "../../core/engine/engine.ts";
import { unlessNodeDown } from "../../core/engine/node-status.ts";
import { textOf } from "../../protocol/bytes.ts";
import { quote } from "../../protocol/quote.ts";
import { NAME_DEFAULT, NAME_LANE_PREFIX } from "../../protocol/shared-values.ts";
import { pausedLanesKey } from "../../transition/store/keys.ts";
import { type JobPlace, readEach, readFields } from "../command/job-place.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { readFirstChildren } from "../flow/read/child-pages.ts";
import { openChildren, placeOf } from "../flow/read/flow-children.ts";
import type { Reason } from "./explain-reasons.ts";

/** The bounds of one search: the jobs below the parent that it reads, and the pauses that it names. */
const DESCENDANTS_MAX = 50;
const PAUSES_MAX = 5;

/** Names the paused queue and lane that keep a waiting job from running. */
export async function readPauses(engine: Engine, job: JobPlace): Promise<string[]> {
  const [state, ownLane, name = NAME_DEFAULT] = await readFields(engine, job, "state", "group", "name");
  if (state !== "pending" && state !== "scheduled" && state !== "awaiting_children") return [];
  const { base, meta } = new QueueKeys(job.queueName);
  const lane = ownLane ?? NAME_LANE_PREFIX + name;
  const [ofQueue, ofLane] = await Promise.all([
    engine.command(["HEXISTS", meta, "paused"]),
    engine.command(["SISMEMBER", pausedLanesKey(base), lane]),
  ]);
  const queue = `the queue ${quote(job.queueName)}`;
  return [...(ofQueue === 1 ? [queue] : []), ...(ofLane === 1 ? [`the lane ${quote(textOf(lane))} of ${queue}`] : [])];
}

/** Describes each pause that holds a job below `parent`, nearest first. Queues that cannot be read are left out. */
export async function readPausedChildren(
  engine: Engine,
  parent: JobPlace,
  reasons: readonly Reason[],
): Promise<{ readonly child: JobPlace; readonly text: string }[]> {
  const tryRead = async <Item>({ queueName }: JobPlace, read: () => Promise<Item[]>): Promise<Item[]> =>
    (await unlessNodeDown(engine, new QueueKeys(queueName).base, read).catch(ifDenied)) ?? [];
  const held = new Map<string, JobPlace>();
  const jobs = reasons.some(({ kind }) => kind === "steps" || kind === "awaiting_children") ? [parent] : [];
  for (const job of jobs) {
    const open = DESCENDANTS_MAX + 1 - jobs.length;
    if (open === 0) break;
    const children = await tryRead(job, async () => {
      if ((await openChildren(engine, job.queueName, job.id)) === 0) return [];
      return (await readFirstChildren(engine, job, { open })).children.map(placeOf);
    });
    const pauses = await readEach(children, (child) => tryRead(child, () => readPauses(engine, child)));
    for (const [at, child] of children.entries()) for (const pause of pauses[at] ?? []) held.getOrInsert(pause, child);
    jobs.push(...children);
  }
  return [...held]
    .slice(0, PAUSES_MAX)
    .map(([pause, child]) => ({ child, text: `It depends on job ${child.id}, and ${pause} is paused.` }));
}
