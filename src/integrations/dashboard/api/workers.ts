/** Registered workers. */

import * as v from "valibot";
import { withLoads } from "../../../features/admin/worker-load.ts";
import { readEach } from "../../../features/command/job-place.ts";
import { QueueKeys } from "../../../features/command/queue-keys.ts";
import { queuePauseWarnings } from "../../../features/queue/change-warnings.ts";
import { WORKERS_MAX } from "../../../protocol/shared-values.ts";
import { assertApplied, endpoint, OPTIONAL_TEXT, queueEndpoint, TEXT, warned } from "./endpoint.ts";
import { samplesOf } from "./overview.ts";

/** Beyond this many active jobs in all queues, the list has the loads that workers have reported. */
const COUNTED_JOBS_MAX = 2000;

/** The workers of one queue or of all queues, in a stable order. */
export const workers = endpoint({ queue: OPTIONAL_TEXT }, async (services, { queue }) => {
  let jobsLeft = COUNTED_JOBS_MAX;
  const lists = await readEach(await samplesOf(services, queue), async ({ name, counts, workers: listed }) => {
    jobsLeft -= counts.active + 1;
    const source = { engine: services.engine, keys: new QueueKeys(name) };
    return (jobsLeft < 0 ? listed : await withLoads(source, listed)).map((worker) => ({ ...worker, queue: name }));
  });
  const rows = lists.flat();
  rows.sort((a, b) => (a.queue + a.id < b.queue + b.id ? -1 : 1));
  return { rows: rows.slice(0, WORKERS_MAX), total: rows.length };
});

/** Pauses or resumes one worker. */
export const changeWorker = queueEndpoint(
  { id: TEXT, change: v.picklist(["pause", "resume"]) },
  async (queue, { id, change }) => {
    assertApplied(await queue[`${change}Worker`](id));
    return warned(change === "resume" ? await queuePauseWarnings(queue) : []);
  },
);
