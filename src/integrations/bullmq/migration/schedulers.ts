/** Copies job schedulers. Their next runs are ordinary jobs, which are copied with the rest. */

import type { RepeatOptions } from "bullmq";
import { bytesOf, textOf } from "../../../protocol/bytes.ts";
import { whole } from "../queue-store.ts";
import { type SchedulerRecord, schedulerJobId } from "../schedulers.ts";
import { colonKeyedRuns } from "./colon-keys.ts";
import type { QueuePair } from "./copy-jobs.ts";
import { type OnProblem, orSkip, Unreadable } from "./problems.ts";
import { jobHash, jsonField, optionsOf } from "./source-jobs.ts";
import type { Entry, SourceQueue } from "./source-queue.ts";

type Hash = Record<string, string>;

/** A job added with BullMQ 5's `repeat` option keeps its template and progress in its next run, not in its own hash. */
function repeatableFields(fields: Hash, job: Hash): Hash {
  const { repeat } = optionsOf(job) as { repeat?: RepeatOptions & { count?: number } };
  if (repeat === undefined) {
    // The ID is usually a hash, which does not tell the user what to recreate.
    const { name, pattern, every, tz } = fields;
    throw new Unreadable(
      `the repeatable job ${JSON.stringify({ name, pattern, every, tz })} has no next run. If it has not ended, ` +
        "recreate it with upsertJobScheduler",
    );
  }
  const { count = 1, limit, startDate, endDate, pattern, every, tz } = repeat;
  // Older versions keep the schedule only in the key and the job.
  const schedule = { name: job["name"], pattern, every, tz, endDate: endDate && new Date(endDate).getTime() };
  return {
    ...Object.fromEntries(Object.entries(schedule).flatMap(([name, value]) => (value ? [[name, String(value)]] : []))),
    ...fields,
    ic: String(count),
    ...(job["data"] && job["data"] !== "{}" ? { data: job["data"] } : {}),
    ...(limit ? { limit: String(limit) } : {}),
    ...(startDate ? { startDate: String(new Date(startDate).getTime()) } : {}),
  };
}

async function readScheduler(source: SourceQueue, [id, score]: Entry) {
  const next = Number(score);
  const jobId = schedulerJobId(id, next);
  const jobKey = (await colonKeyedRuns(source)).sourceIds.get(jobId) ?? jobId;
  const [stored, job] = await Promise.all([source.hash(`repeat:${id}`), jobHash(source, jobKey, jobId)]);
  const isRepeatable = stored["ic"] === undefined;
  const fields = isRepeatable ? repeatableFields(stored, job) : stored;
  jsonField(fields, "data");
  if (fields["opts"]) fields["opts"] = JSON.stringify(optionsOf(fields));
  const sorted = Object.entries(fields).sort(([a], [b]) => (a < b ? -1 : 1));
  const record: SchedulerRecord = { next, fields: Object.fromEntries(sorted), jobOpts: optionsOf(job) };
  return { id, next, isRepeatable, record: bytesOf(JSON.stringify(record)) };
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
