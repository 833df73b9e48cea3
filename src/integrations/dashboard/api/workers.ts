/** Registered workers. */

import * as v from "valibot";
import { queuePauseWarnings } from "../../../features/queue/change-warnings.ts";
import { WORKERS_MAX } from "../../../protocol/shared-values.ts";
import { assertApplied, endpoint, OPTIONAL_TEXT, queueEndpoint, TEXT, warned } from "./endpoint.ts";
import { samplesOf } from "./overview.ts";

/** The workers of one queue or of all queues, in a stable order. */
export const workers = endpoint({ queue: OPTIONAL_TEXT }, async (services, { queue }) => {
  const rows = (await samplesOf(services, queue)).flatMap((sample) =>
    sample.workers.map((worker) => ({ ...worker, queue: sample.name })),
  );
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
