/** Adds a request's jobs, with its lane in every ID that the client has chosen. */

import type * as v from "valibot";
import { aliasName } from "../../features/deduplication/dedup-name.ts";
import type { JobOptions } from "../../features/job/job-options.ts";
import type { Call } from "./call.ts";
import { digest, IDEMPOTENCY_TTL } from "./idempotency.ts";
import { laneKey } from "./lane-key.ts";
import { Problem, written } from "./problem.ts";
import type { ADDED_JOB, NewJob } from "./schemas.ts";

type Added = v.InferOutput<typeof ADDED_JOB>;

/** The key applies per job name, so that the ID of one event can start several kinds of work. */
export async function addJob({ queue, lane, idempotencyKey }: Call, job: NewJob): Promise<Added> {
  const key = idempotencyKey === undefined ? undefined : digest([idempotencyKey, job.name]);
  const { id, outcome } = await written(queue.add(job.name, job.data, optionsOf(job, lane, key)));
  return { id, outcome };
}

/** A job's key comes from its content. Positions would drop jobs when a client resends only the failed ones. */
export async function addJobs(
  { queue, lane, idempotencyKey }: Call,
  { jobs }: { jobs: NewJob[] },
): Promise<{ jobs: Added[] }> {
  const copies = new Map<string, number>();
  const keyOf = (job: NewJob): string | undefined => {
    if (idempotencyKey === undefined) return undefined;
    const content = digest([idempotencyKey, job]);
    const copy = copies.get(content) ?? 0;
    copies.set(content, copy + 1);
    return `${content}.${copy}`;
  };
  const items = jobs.map((job) => ({ name: job.name, data: job.data, opts: optionsOf(job, lane, keyOf(job)) ?? {} }));
  const added = await written(queue.addBulk(items));
  return { jobs: added.map(({ id, outcome }) => ({ id, outcome })) };
}

function optionsOf(job: NewJob, lane: string | undefined, key: string | undefined): JobOptions | undefined {
  const opts = job.opts ? (withoutNulls(job.opts) as JobOptions) : undefined;
  if (lane === undefined && key === undefined) return opts;
  const { jobId, deduplication, keepResult } = opts ?? {};
  if (key !== undefined && deduplication !== undefined) {
    throw new Problem(422, "invalid_deduplication", "Use either the Idempotency-Key header or opts.deduplication");
  }
  if (lane !== undefined && keepResult !== undefined && jobId === undefined) {
    throw new Problem(
      422,
      "invalid_option",
      "In a lane, keepResult needs a jobId: only that finds a deleted job's result",
    );
  }
  // Rejects a jobId that a path would take for a generated ID.
  if (jobId !== undefined) aliasName(jobId);
  return {
    ...opts,
    ...(lane !== undefined && { lane }),
    ...(jobId !== undefined && { jobId: laneKey(lane, String(jobId)) }),
    ...(deduplication !== undefined && { deduplication: { ...deduplication, id: laneKey(lane, deduplication.id) } }),
    ...(key !== undefined && { deduplication: { id: laneKey(lane, `http:${key}`), ttl: IDEMPOTENCY_TTL } }),
  };
}

function withoutNulls(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  const fields = Object.entries(value).filter(([, field]) => field !== null);
  return Object.fromEntries(fields.map(([name, field]) => [name, withoutNulls(field)]));
}
