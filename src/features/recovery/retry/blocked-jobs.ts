/**
 * Finds the blocked jobs of a queue, and has them tried again.
 *
 * The index `blocked` can also list jobs that have finished or are gone, so the job hash decides.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { isValidId } from "../../../protocol/id.ts";
import { bytesReply, listOf, numberReply } from "../../command/command-reply.ts";
import { type JobPlace, readEach, readFields } from "../../command/job-place.ts";
import { QueueKeys } from "../../command/queue-keys.ts";
import type { BlockedState } from "../../job/blocked-state.ts";
import { blockedOf } from "../../job/blocked-state.ts";
import { StepCommands } from "../../steps/journal/step-commands.ts";

const PAGE_JOBS = 200;

/** How many entries of the index a count verifies. The rest are estimated from those. */
const COUNTED_MAX = 1000;

/** Counts a queue's blocked jobs. It costs one command if there are none. */
export async function countBlockedJobs(engine: Engine, queueName: string): Promise<number> {
  const key = new QueueKeys(queueName).blocked;
  const ids = listOf(await engine.command(["ZRANGE", key, String(-COUNTED_MAX), "-1"])).map((id) => bytesReply(id));
  const found = await readEach(ids, async (id) => isValidId(id) && (await readBlocked(engine, { id, queueName })));
  const count = found.filter(Boolean).length;
  if (ids.length < COUNTED_MAX) return count;
  return Math.ceil((count * numberReply(await engine.command(["ZCARD", key]))) / COUNTED_MAX);
}

/** Returns why a job is blocked, if it is. */
export async function readBlocked(engine: Engine, job: JobPlace): Promise<BlockedState | undefined> {
  const [state, blocked] = await readFields(engine, job, "state", "blocked");
  return blockedOf(state, blocked);
}

/**
 * Makes a job ready if it is blocked, and returns whether it is. The server resumes only the suspension that blocked
 * it, so a job that matching code has freed meanwhile is left asleep, where a promotion would end that sleep.
 * Only an operator's try makes a worker call a handler that has already returned for the job.
 */
export async function tryBlockedJob(
  engine: Engine,
  job: JobPlace,
  by: "operator" | "worker" = "operator",
): Promise<boolean> {
  const [state, blocked, token] = await readFields(engine, job, "state", "blocked", "attempts");
  const reason = blockedOf(state, blocked)?.reason;
  if (reason === undefined) return false;
  // A worker's start says nothing about an outage, and each worker of a deploy would replay the whole backlog.
  if (reason === "failing" && by === "worker") return true;
  await new StepCommands(engine, job).resume(Number(token), by === "operator" ? 0 : undefined);
  return true;
}

/** Makes every blocked job ready until `isStopped`, and drops the other entries of the index. */
export async function tryBlockedJobs(engine: Engine, queueName: string, isStopped: () => boolean): Promise<void> {
  const key = new QueueKeys(queueName).blocked;
  // From the end, because the entries that leave meanwhile would make a forward walk skip others.
  for (let end = numberReply(await engine.command(["ZCARD", key])); end > 0 && !isStopped(); end -= PAGE_JOBS) {
    const page = listOf(await engine.command(["ZRANGE", key, String(Math.max(0, end - PAGE_JOBS)), String(end - 1)]));
    await readEach(
      page.map((id) => bytesReply(id)),
      async (id) => {
        const isBlocked = isValidId(id) && (await tryBlockedJob(engine, { id, queueName }, "worker"));
        if (!isBlocked) await engine.command(["ZREM", key, id]);
      },
    );
  }
}
