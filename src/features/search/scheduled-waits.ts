/** Tells what scheduled jobs wait for, and counts them by that. It reads none of their steps. */

import type { Engine } from "../../core/engine/engine.ts";
import { PARKED_AT } from "../../protocol/score.ts";
import { stepsKey } from "../../transition/store/keys.ts";
import { numberReply } from "../command/command-reply.ts";
import { readIdPage } from "../command/id-page.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { openChildren } from "../flow/flow-children.ts";
import { readEach } from "../flow/job-place.ts";
import { type JobSummary, readCandidate, type WaitKind } from "./job-summary.ts";

/** A queue's scheduled jobs. With `isPartial`, only those that are due first were counted. */
export type WaitCounts = Readonly<Record<WaitKind | "blocked", number>> & { readonly isPartial: boolean };

const PAGE_JOBS = 500;

/** Adds `dueAt` and `waitKind` to a scheduled job. */
export async function withWait(engine: Engine, keys: QueueKeys, job: JobSummary): Promise<JobSummary> {
  if (job.state !== "scheduled" || job.waitKind !== undefined) return job;
  if (job.limiter !== undefined) return { ...job, waitKind: "permit" };
  const score = await engine.command(["ZSCORE", keys.schedule, job.id]);
  if (score === null) return job;
  const timed = numberReply(score) === PARKED_AT ? job : { ...job, dueAt: numberReply(score) };
  return job.blocked === undefined ? { ...timed, waitKind: await readWaitKind(engine, keys, timed) } : timed;
}

/** Examines up to `jobsMax` jobs. */
export async function countWaits(engine: Engine, queue: string, jobsMax: number): Promise<WaitCounts> {
  const keys = new QueueKeys(queue);
  const counts = { delay: 0, message: 0, permit: 0, job: 0, blocked: 0 };
  let rank = 0;
  let cursor: string | undefined;
  do {
    const limit = Math.min(PAGE_JOBS, jobsMax - rank);
    const page = await readIdPage(engine, { key: keys.schedule, limit, ascending: true, cursor, rank });
    await readEach(page.ids, async (id) => {
      const { job } = (await readCandidate(engine, keys, id)) ?? {};
      if (job?.state !== "scheduled") return;
      const kind = job.blocked === undefined ? (await withWait(engine, keys, job)).waitKind : "blocked";
      if (kind !== undefined) counts[kind] += 1;
    });
    rank += page.ids.length;
    ({ cursor } = page);
  } while (cursor !== undefined && rank < jobsMax);
  return { ...counts, isPartial: cursor !== undefined };
}

async function readWaitKind(
  engine: Engine,
  keys: QueueKeys,
  { id, isSuspended, dueAt }: JobSummary,
): Promise<WaitKind> {
  if (isSuspended && (await engine.command(["HGET", stepsKey(keys.row(id)), "awaits"])) !== null) return "message";
  if (dueAt === undefined) return "job";
  return isSuspended && (await openChildren(engine, keys.queue, id)) > 0 ? "job" : "delay";
}
