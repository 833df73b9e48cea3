/** Reads the limiters that a queue's jobs wait for, for operators. It needs no `Limiter`. */

import type { Engine } from "../../core/engine/engine.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { readLimiterLines } from "./limiter-lines.ts";
import { type LimiterStatus, readLimiterStatus } from "./limiter-status.ts";
import { limitsOf, type ReportedLimits, readLimitWords } from "./reported-limits.ts";

/** A limiter, or one key's copy of it, that a job waits for. */
export interface AwaitedLimiter {
  readonly name: string;
  readonly key: string | undefined;
  /** Its state across all queues. Absent if this connection cannot read it, as without permission for its keys. */
  readonly status: Omit<LimiterStatus, "remaining"> | undefined;
  /** Absent without a `status`, and until a worker has reported them. */
  readonly limits?: ReportedLimits;
}

/** An entry of `queue.limiters()`. */
export interface QueueLimiter extends AwaitedLimiter {
  /** The jobs of this queue that wait for it. A removed job counts until its turn comes. */
  readonly waiting: number;
}

/** How many of a queue's limiters get a `status`, which costs three calls each. */
const STATUSES_MAX = 10;

/** Returns up to 100 limiters, the one with the most waiting jobs first. */
export async function readQueueLimiters(engine: Engine, queue: string): Promise<QueueLimiter[]> {
  const lines = await readLimiterLines(engine, queue);
  return await Promise.all(
    lines.map(async ({ limiter: name, key, waiting }, at) => ({
      ...(at < STATUSES_MAX ? await readAwaitedLimiter(engine, name, key) : { name, key, status: undefined }),
      waiting,
    })),
  );
}

/** A limiter has its own keys, possibly on another primary, so a failure to read them does not hide the rest. */
export async function readAwaitedLimiter(
  engine: Engine,
  name: string,
  key: string | undefined,
): Promise<AwaitedLimiter> {
  try {
    const words = await readLimitWords(engine, name, key);
    const { remaining, ...status } = await readLimiterStatus(engine, name, key, words.slice(1));
    return { name, key, status, ...(words.length > 0 && { limits: limitsOf(words, remaining) }) };
  } catch (error) {
    if (!isEchoMQError(error)) throw error;
    return { name, key, status: undefined };
  }
}
