/** Changes to a single job that several backend methods make. */

import type { RetryOptions } from "bullmq";
import type { Bytes } from "../../protocol/bytes.ts";
import { reopenRemoteParent } from "./children.ts";
import { jobError, type Subject } from "./errors.ts";
import { refOf } from "./names.ts";
import type { QueueStore, Steps, StoredJob } from "./queue-store.ts";

export const PROMOTE_STEPS: Steps = ["state", "scheduled", "move", "back", "0"];

/** Runs steps on a job and returns their value. Throws BullMQ's error if a condition fails. */
export async function changeJob(store: QueueStore, subject: Subject, steps: Steps): Promise<Bytes | undefined> {
  const [verdict, value] = await store.edit(refOf(subject.jobId), ...steps);
  if (verdict !== "ok") throw jobError(verdict, subject);
  return value;
}

/** Requeues a job that finished in BullMQ's state `from`. Returns `ok` or the failed condition. */
export async function rerunJob(
  store: QueueStore,
  job: StoredJob,
  { from, ...opts }: RetryOptions & { from: string; lifo?: boolean },
): Promise<string> {
  const [state, outcome] = from === "failed" ? ["dead", "last_error"] : ["completed", "result"];
  if (job.state !== state) return "state";
  await reopenRemoteParent(store, job);
  const move = ["move", opts.lifo ? "front" : "back", "0"];
  const steps = ["state", state, ...move, "set", outcome, "", "set", "started_at", ""];
  if (opts.resetAttemptsMade) steps.push("reset", "failures");
  if (opts.resetAttemptsStarted) steps.push("reset", "starts");
  return (await store.edit(job.id, ...steps))[0];
}
