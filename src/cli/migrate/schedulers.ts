/** Copies job schedulers. Their next runs are ordinary jobs, which are copied with the rest. */

import { whole } from "../../integrations/bullmq/queue-store.ts";
import { type SchedulerRecord, schedulerJobId } from "../../integrations/bullmq/schedulers.ts";
import { bytesOf, textOf } from "../../protocol/bytes.ts";
import type { QueuePair } from "./copy-jobs.ts";
import { type OnProblem, orSkip, Unreadable } from "./problems.ts";
import { jsonField, optionsOf } from "./source-jobs.ts";
import type { Entry, SourceQueue } from "./source-queue.ts";

async function readScheduler(source: SourceQueue, [id, score]: Entry) {
  const next = Number(score);
  const [fields, job] = await Promise.all([source.hash(`repeat:${id}`), source.hash(schedulerJobId(id, next))]);
  if (fields["ic"] === undefined) {
    // The ID is usually a hash, which does not tell the user what to recreate.
    const { name, pattern, every, tz } = fields;
    const what = JSON.stringify({ name, pattern, every, tz });
    throw new Unreadable(
      `BullMQ 6 cannot continue the legacy repeatable job ${what}. Recreate it with upsertJobScheduler`,
    );
  }
  jsonField(fields, "data");
  if (fields["opts"]) fields["opts"] = JSON.stringify(optionsOf(fields));
  const sorted = Object.entries(fields).sort(([a], [b]) => (a < b ? -1 : 1));
  const record: SchedulerRecord = { next, fields: Object.fromEntries(sorted), jobOpts: optionsOf(job) };
  return { id, next, record: bytesOf(JSON.stringify(record)) };
}

export async function* schedulerPages(
  source: SourceQueue,
  onProblem?: OnProblem,
): AsyncGenerator<Awaited<ReturnType<typeof readScheduler>>[]> {
  for await (const page of source.sorted("repeat")) {
    const reads = page.map((entry) =>
      orSkip(readScheduler(source, entry), { queue: source.name, kind: "scheduler", id: textOf(entry[0]) }, onProblem),
    );
    yield (await Promise.all(reads)).filter((scheduler) => scheduler !== undefined);
  }
}

export async function copySchedulers({ source, store }: QueuePair): Promise<void> {
  for await (const page of schedulerPages(source)) {
    await store.put(page.map(({ id, next, record }) => ["job", "", "series", id, "", record, whole(next)]));
  }
}
