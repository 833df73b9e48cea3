/**
 * Keeps a removal of "the pending jobs" from guessing whether it is meant for those in the user's lanes.
 *
 * Taking them could delete every tenant's jobs, and sparing them would let a drained campaign run. The lanes that
 * EchoMQ chooses by itself raise no such question.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { isValidId } from "../../protocol/id.ts";
import { laneKey } from "../../transition/store/keys.ts";
import { isImplicitName } from "../admin/hidden-jobs.ts";
import { memberPages } from "../command/id-page.ts";
import { readEach, readFields } from "../command/job-place.ts";
import { laneNameSnapshot } from "../command/lane-names.ts";
import { QueueKeys, type QueuePlace } from "../command/queue-keys.ts";
import { isExclusive } from "../job/stored-options.ts";
import { unstartedPages } from "../permits/drain-lines.ts";

/** The lanes that are examined at a time, and the jobs of each. */
const LANES_AT_ONCE = 50;
const PAGE_JOBS = 10;

/** The queue, and what the removal does there. */
interface Removal extends QueuePlace {
  /** Whether its choice of lanes also decides on the jobs that wait for a limiter. */
  readonly takesLimited: boolean;
}

/**
 * Stops at the first job in one of the user's lanes. Without any, it reads each lane once.
 *
 * @throws EchoMQError `lane_conflict` if there is one.
 */
export async function assertNoJobInUserLane(removal: Removal): Promise<void> {
  if (!(await hasJobInUserLane(removal))) return;
  const advice = "Pass lanes: true (--lanes) to remove them too, or lanes: false (--no-lanes) to keep them.";
  const message = `Nothing was removed, because jobs wait in lanes. ${advice}`;
  throw new EchoMQError("lane_conflict", message, { details: { option: "lanes" } });
}

/** Whether any job waits in one of the user's lanes. */
export async function hasJobInUserLane({ engine, queue, takesLimited }: Removal): Promise<boolean> {
  const keys = new QueueKeys(queue);
  // A singleton can share its tenant's lane with other jobs, so only a job tells who has chosen its lane.
  const isInUserLane = async (id: string): Promise<boolean> => {
    const [lane, opts = ""] = isValidId(id) ? await readFields(engine, { id, queueName: queue }, "group", "opts") : [];
    return lane !== undefined && !isImplicitName(lane) && !isExclusive(opts);
  };
  const hasOne = async (pages: AsyncIterable<Bytes[]>): Promise<boolean> => {
    for await (const ids of pages) if ((await readEach(ids, isInUserLane)).includes(true)) return true;
    return false;
  };
  for await (const names of laneNameSnapshot(engine, keys)) {
    const sets = names.filter((lane) => !isImplicitName(lane)).map((lane) => laneKey(keys.base, lane));
    for (let at = 0; at < sets.length; at += LANES_AT_ONCE) {
      const some = sets.slice(at, at + LANES_AT_ONCE);
      const found = await Promise.all(some.map((key) => hasOne(memberPages(engine, key, { limit: PAGE_JOBS }))));
      if (found.includes(true)) return true;
    }
  }
  return takesLimited && (await hasOne(unstartedPages({ engine, queue, lane: undefined })));
}
