/**
 * Finds the blocked jobs of a queue, and has them tried again.
 *
 * The index `blocked` can also list jobs that have finished or are gone, so the job hash decides.
 */

import { ifDenied } from "../../../core/engine/connection-errors.ts";
import type { Engine } from "../../../core/engine/engine.ts";
import { isValidId } from "../../../protocol/id.ts";
import { bytesReply, listOf, numberReply } from "../../command/command-reply.ts";
import { memberPages } from "../../command/id-page.ts";
import { type JobPlace, keyOf, readEach, readFields } from "../../command/job-place.ts";
import { QueueKeys } from "../../command/queue-keys.ts";
import { readParents } from "../../flow/read/flow-parents.ts";
import { type BlockedState, blockedOf, openBlocked } from "../../job/blocked-state.ts";
import { textsOf } from "../../payload/engine-texts.ts";
import { OPERATOR_TRY } from "../../steps/editing.ts";
import { StepCommands } from "../../steps/reading.ts";

const PAGE_JOBS = 200;

/** A count verifies this many entries of the index, in evenly spaced runs. The rest are estimated from those. */
const COUNTED_MAX = 1000;
const RUNS = 10;

/** A queue's blocked workflows, by cause. */
export interface BlockedCounts {
  /** The deployed code does not match their steps. */
  readonly mismatch: number;
  /** They keep failing, and are still being tried. */
  readonly failing: number;
  /** Their automatic retries have stopped, so they wait for an operator. */
  readonly stopped: number;
}

/** Counts a queue's blocked jobs. It costs one command if there are none. */
export async function countBlockedJobs(engine: Engine, queueName: string): Promise<BlockedCounts> {
  const { ids, size } = await sampleBlockedIds(engine, queueName, COUNTED_MAX);
  const counts = { mismatch: 0, failing: 0, stopped: 0 };
  for (const blocked of await readEach(ids, async (id) => isValidId(id) && readBlocked(engine, { id, queueName }))) {
    if (!blocked) continue;
    if (blocked.reason !== "failing") counts.mismatch += 1;
    else counts[blocked.stopped === undefined ? "failing" : "stopped"] += 1;
  }
  const scaled = (count: number) => (count === 0 ? 0 : Math.ceil((count * size) / ids.length));
  return { mismatch: scaled(counts.mismatch), failing: scaled(counts.failing), stopped: scaled(counts.stopped) };
}

export function totalOf({ mismatch, failing, stopped }: BlockedCounts): number {
  return mismatch + failing + stopped;
}

/**
 * Returns up to `most` entries of the index, and its size. The index is in the order of the jobs' IDs. A sample has
 * both ends, because the tries of old jobs stop first, while a bad deploy blocks new ones.
 */
export async function sampleBlockedIds(
  engine: Engine,
  queueName: string,
  most: number,
): Promise<{ ids: string[]; size: number }> {
  const key = new QueueKeys(queueName).blocked;
  const size = numberReply(await engine.command(["ZCARD", key]));
  if (size === 0) return { ids: [], size };
  const length = size <= most ? size : Math.floor(most / RUNS);
  const runs = Array.from({ length: size <= most ? 1 : RUNS }, async (_, run) => {
    const start = Math.floor((run * (size - length)) / (RUNS - 1));
    return listOf(await engine.command(["ZRANGE", key, String(start), String(start + length - 1)]));
  });
  return { ids: (await Promise.all(runs)).flat().map((id) => bytesReply(id)), size };
}

/** Returns why a job is blocked, if it is. */
export async function readBlocked(engine: Engine, job: JobPlace): Promise<BlockedState | undefined> {
  const [state, blocked] = await readFields(engine, job, "state", "blocked");
  return blockedOf(state, blocked && openBlocked(blocked, textsOf(engine, job.queueName)));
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
  const { reason, stopped } = blockedOf(state, blocked) ?? {};
  if (reason === undefined) return false;
  // A worker's start says nothing about an outage, and each worker of a deploy would replay the whole backlog.
  if (reason === "failing" && by === "worker") return true;
  await new StepCommands(engine, job).resume(Number(token), by === "operator" ? OPERATOR_TRY : undefined);
  if (stopped !== undefined) await wakeAncestors(engine, job);
  return true;
}

/**
 * Has the workflows that a job blocks look at it again, which restarts none of their tries. They stopped looking when
 * its tries stopped, so they would otherwise be listed as blocked until it ends.
 */
export async function wakeAncestors(engine: Engine, job: JobPlace): Promise<void> {
  const family = new Map([[keyOf(job), job]]);
  for (const { id, queueName } of family.values()) {
    for (const parent of await readParents(engine, queueName, id)) {
      const fields = await readFields(engine, parent, "state", "blocked", "attempts").catch(ifDenied);
      const [state, blocked, token] = fields ?? [];
      const isBlocked = state === "scheduled" && blockedOf(state, blocked)?.child !== undefined;
      if (isBlocked) await new StepCommands(engine, parent).resume(Number(token), undefined).catch(ifDenied);
      if (isBlocked || state === "awaiting_children") family.set(keyOf(parent), parent);
    }
  }
}

/** Makes every blocked job ready until `isStopped`, and drops the other entries of the index. */
export async function tryBlockedJobs(engine: Engine, queueName: string, isStopped: () => boolean): Promise<void> {
  const key = new QueueKeys(queueName).blocked;
  for await (const page of memberPages(engine, key, { limit: PAGE_JOBS })) {
    if (isStopped()) return;
    await readEach(page, async (id) => {
      const isBlocked = isValidId(id) && (await tryBlockedJob(engine, { id, queueName }, "worker"));
      if (!isBlocked) await engine.command(["ZREM", key, id]);
    });
  }
}
