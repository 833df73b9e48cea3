/**
 * Finds the stretches of time in which a test world's workers would only poll, so that a workflow's days take no longer
 * than its seconds. Worlds without long waits keep every poll, because their tests may count them.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { Clock } from "../../core/engine/ports.ts";
import { listOf } from "../../features/command/command-reply.ts";
import { QueueKeys } from "../../features/command/queue-keys.ts";
import type { WorldEngine } from "./world-engine.ts";

/** How long workers must have polled without a change, which gives them time to find work that nothing announced. */
const QUIET_AFTER_MS = 180_000;

/** The sorted sets whose scores are times at which something happens. */
const TIMED_SETS = ["schedule", "ttl", "deadlines", "expiry", "rest", "gbackoff", "repeat", "cron"];

export class QuietTime {
  readonly #engine: WorldEngine;
  readonly #clock: Clock;
  #lastChange = { count: -1, at: 0 };

  constructor(engine: WorldEngine) {
    this.#engine = engine;
    this.#clock = engine.ports.clock;
  }

  /** The time of the next deadline in any queue; `undefined` if the world is not quiet. */
  until(): Promise<number> | undefined {
    const { book, faults, store } = this.#engine;
    const now = this.#clock.now();
    if (book.changes !== this.#lastChange.count || faults.isAway) this.#lastChange = { count: book.changes, at: now };
    if (!book.hasLongWaits || now - this.#lastChange.at < QUIET_AFTER_MS) return undefined;
    return Promise.all(book.queues.map((queue) => nextDeadline(store, queue))).then((times) => Math.min(...times));
  }
}

/** 0 if a job is running, because its lease must be renewed. */
async function nextDeadline(store: Engine, queue: string): Promise<number> {
  const { base, active } = new QueueKeys(queue);
  if ((await store.command(["EXISTS", active])) === 1) return 0;
  const heads = await Promise.all(
    TIMED_SETS.map((set) => store.command(["ZRANGE", base + set, "0", "0", "WITHSCORES"])),
  );
  return Math.min(...heads.map((head) => Number(listOf(head).flat().at(1) ?? Number.POSITIVE_INFINITY)));
}
