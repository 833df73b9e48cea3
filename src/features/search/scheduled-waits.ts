/** Tells what scheduled jobs wait for. It reads none of their steps. */

import type { Engine } from "../../core/engine/engine.ts";
import { PARKED_AT } from "../../protocol/shared-values.ts";
import { stepsKey } from "../../transition/store/keys.ts";
import { numberReply } from "../command/command-reply.ts";
import type { QueueKeys } from "../command/queue-keys.ts";
import { openChildren } from "../flow/read/flow-children.ts";
import type { JobSummary, WaitKind } from "./job-summary.ts";

/** Adds `dueAt` and `waitKind` to a scheduled job. */
export async function withWait(engine: Engine, keys: QueueKeys, job: JobSummary): Promise<JobSummary> {
  if (job.state !== "scheduled" || job.waitKind !== undefined) return job;
  if (job.limiter !== undefined) return { ...job, waitKind: "permit" };
  const score = await engine.command(["ZSCORE", keys.schedule, job.id]);
  if (score === null) return job;
  const timed = numberReply(score) === PARKED_AT ? job : { ...job, dueAt: numberReply(score) };
  return job.blocked === undefined ? { ...timed, waitKind: await readWaitKind(engine, keys, timed) } : timed;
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
