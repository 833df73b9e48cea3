/** Reads the signs of trouble that a queue's counts do not show: retries, failed attempts and jobs that nobody runs. */

import type { Engine } from "../../core/engine/engine.ts";
import { isNameHandled, type WorkerInfo } from "../../features/admin/worker-registry.ts";
import { bytesReply, listOf, numberReply } from "../../features/command/command-reply.ts";
import { readEach, readFields } from "../../features/command/job-place.ts";
import { QueueKeys } from "../../features/command/queue-keys.ts";
import { readCooldowns } from "../../features/rate-limit/back-off.ts";
import { countRetryingJobs } from "../../features/search/retrying-jobs.ts";
import { type AttemptCount, readAttempts } from "../../features/stats/recent-attempts.ts";
import type { QueueOverview } from "../../index.ts";
import { textOf } from "../../protocol/bytes.ts";
import { isValidId } from "../../protocol/id.ts";
import { NAME_DEFAULT } from "../../protocol/shared-values.ts";

const MINUTE_MS = 60_000;

/** How far back a queue's health is judged. */
export const RECENT_MINUTES = 15;

/** A minute's statistics are final once it has been over for this long, which allows for an inexact server time. */
const SETTLED_MS = 5000;

/** How many of the next pending jobs, and of the next scheduled ones, are checked for a handler. */
const NEXT_JOBS = 10;

/** One reading of a queue. */
export interface QueueTrouble {
  /** The server time of the reading. */
  readonly readAt: number;
  readonly retryingCount: number;
  /** By Unix minute, the latest first. Empty for a queue that shows no sign of being worked on. */
  readonly attempts: ReadonlyMap<number, AttemptCount>;
  /** Scheduled jobs whose time has come. They are counted only if no worker is there to promote them. */
  readonly dueCount: number;
  /** Names of waiting jobs for which no live worker has a handler. */
  readonly unhandledNames: readonly string[];
  /** A `RateLimitError` keeps its workers from starting the pending jobs. */
  readonly isRateLimited: boolean;
}

interface KnownQueue {
  readonly name: string;
  readonly counts: QueueOverview["counts"];
  readonly liveWorkers: readonly WorkerInfo[];
  readonly now: number;
}

/** Takes a reading. The finished minutes of the `last` one are not read again. */
export async function readTrouble(
  engine: Engine,
  queue: KnownQueue,
  last: QueueTrouble | undefined,
): Promise<QueueTrouble> {
  const { name, counts, liveWorkers, now } = queue;
  const isStranded = counts.scheduled > 0 && liveWorkers.every(({ isPaused }) => isPaused);
  const [retryingCount, due, unhandledNames, [cooldown]] = await Promise.all([
    counts.scheduled + counts.pending > 0 ? countRetryingJobs(engine, name) : 0,
    isStranded ? engine.command(["ZCOUNT", new QueueKeys(name).schedule, "-inf", String(Math.floor(now))]) : 0,
    readUnhandledNames(engine, queue),
    counts.pending > 0 && liveWorkers.length > 0 ? readCooldowns(engine, name, []) : [],
  ]);
  const isWorkedOn = liveWorkers.length + retryingCount + counts.active > 0;
  const minutes = Array.from({ length: isWorkedOn ? RECENT_MINUTES : 0 }, (_, at) => Math.floor(now / MINUTE_MS) - at);
  const attempts = minutes.map(async (minute) => {
    const isFinal = last !== undefined && (minute + 1) * MINUTE_MS + SETTLED_MS <= last.readAt;
    return [minute, (isFinal && last.attempts.get(minute)) || (await readAttempts(engine, name, minute))] as const;
  });
  const waits = { dueCount: numberReply(due), unhandledNames, isRateLimited: cooldown?.isBackOff === true };
  return { readAt: now, retryingCount, attempts: new Map(await Promise.all(attempts)), ...waits };
}

/**
 * A worker delays a job for which it has no handler, so such jobs are among the next in either set. A scheduled job
 * that no worker has seen yet does not count, because its handler may be deployed by then.
 */
async function readUnhandledNames(engine: Engine, { name: queueName, counts, liveWorkers }: KnownQueue) {
  if (liveWorkers.length === 0 || liveWorkers.some(({ names }) => names === undefined)) return [];
  const keys = new QueueKeys(queueName);
  const sets = [counts.pending > 0 && keys.pending, counts.scheduled > 0 && keys.schedule].filter(
    (key) => key !== false,
  );
  const pages = await Promise.all(sets.map((key) => engine.command(["ZRANGE", key, "0", String(NEXT_JOBS - 1)])));
  const ids = pages.flatMap((page) => listOf(page).map((id) => bytesReply(id))).filter((id) => isValidId(id));
  const names = await readEach(ids, async (id) => {
    const [state, name, runs] = await readFields(engine, { id, queueName }, "state", "name", "attempts");
    const isWaiting = state === "pending" || (state === "scheduled" && Number(runs) > 0);
    return isWaiting ? [name === undefined ? NAME_DEFAULT : textOf(name)] : [];
  });
  return [...new Set(names.flat())].filter((name) => !isNameHandled(liveWorkers, name));
}
