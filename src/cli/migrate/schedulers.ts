/** Copies job schedulers. Their next runs are ordinary jobs, which are copied with the rest. */

import type { RepeatOptions } from "bullmq";
import { whole } from "../../integrations/bullmq/queue-store.ts";
import { type SchedulerRecord, schedulerJobId } from "../../integrations/bullmq/schedulers.ts";
import { bytesOf, textOf } from "../../protocol/bytes.ts";
import type { QueuePair } from "./copy-jobs.ts";
import { type OnProblem, orSkip, Unreadable } from "./problems.ts";
import { jsonField, optionsOf } from "./source-jobs.ts";
import type { Entry, SourceQueue } from "./source-queue.ts";

type Hash = Record<string, string>;

/** A job added with BullMQ 5's `repeat` option keeps its template and progress in its next run, not in its own hash. */
function repeatableFields(fields: Hash, job: Hash): Hash {
  const { repeat } = optionsOf(job) as { repeat?: RepeatOptions & { count?: number } };
  if (repeat === undefined) {
    // The ID is usually a hash, which does not tell the user what to recreate.
    const { name, pattern, every, tz } = fields;
    throw new Unreadable(
      `the repeatable job ${JSON.stringify({ name, pattern, every, tz })} has ended, or has a key in a format that ` +
        "BullMQ 6 does not continue. If you need it, recreate it with upsertJobScheduler",
    );
  }
  const { count = 1, limit, startDate } = repeat;
  return {
    ...fields,
    ic: String(count),
    ...(job["data"] && job["data"] !== "{}" ? { data: job["data"] } : {}),
    ...(limit ? { limit: String(limit) } : {}),
    ...(startDate ? { startDate: String(new Date(startDate).getTime()) } : {}),
  };
}

async function readScheduler(source: SourceQueue, [id, score]: Entry) {
  const next = Number(score);
  const [stored, job] = await Promise.all([source.hash(`repeat:${id}`), source.hash(schedulerJobId(id, next))]);
  const fields = stored["ic"] === undefined ? repeatableFields(stored, job) : stored;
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
