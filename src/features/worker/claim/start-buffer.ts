/**
 * Keeps claimed jobs until a concurrency slot is free, then starts them. Jobs that wait too long are requeued.
 *
 * A prefetched job has a deadline that is checked right before it starts, because no timer fires and no message
 * arrives while handlers block the event loop. Prefetched jobs are always requeued together, which keeps their order.
 *
 * Handlers start in bursts with their microtasks drained in between, so that a thousand quick handlers do not all
 * finish at once. The buffer has at most concurrency + prefetch jobs.
 */

import Denque from "denque";
import type { Ports, Timer } from "../../../core/engine/ports.ts";
import type { Attempt } from "../attempt/attempt.ts";
import { requeued } from "../attempt/settlement.ts";
import type { WorkerBase } from "../worker-base.ts";
import type { ClaimBudget } from "./claim-budget.ts";
import { type PrefetchSizer, START_MS } from "./prefetch-size.ts";

/** Maximum handlers started before their microtasks are drained. */
export const BURST_MAX = 64;

/** The parts that {@link StartBuffer} uses. */
interface BufferPeers extends WorkerBase {
  readonly budget: ClaimBudget;
  readonly prefetchSizer: Readonly<PrefetchSizer>;
}

/** Runs `action` once the pending microtasks are drained. */
export function afterMicrotasks(ports: Ports, action: () => void): void {
  void Promise.resolve().then(() => ports.soon(action));
}

/** A worker's claimed but unstarted jobs. */
export class StartBuffer {
  /** How often prefetched jobs were recalled. A recall also applies to the claims that were in flight. */
  recalls = 0;
  readonly #worker: BufferPeers;
  readonly #waiting: Denque<Attempt> = new Denque();
  #isBetweenBursts = false;
  #holds = 0;
  #timer: Timer | undefined;
  #timerDueAt = 0;

  constructor(worker: BufferPeers) {
    this.#worker = worker;
  }

  push(attempt: Attempt): void {
    this.#waiting.push(attempt);
  }

  /** Starts no handler until `ready` resolves. It must not reject. */
  async holdUntil(ready: Promise<void>): Promise<void> {
    this.#holds += 1;
    await ready;
    this.#holds -= 1;
    this.#worker.loop.step();
  }

  /** Starts one burst of handlers in the free slots. */
  startHandlers(): void {
    if (this.#isBetweenBursts || this.#holds > 0) return;
    const { leased, ports, loop, budget } = this.#worker;
    let started = 0;
    while (leased.inSlots < budget.concurrency && started < BURST_MAX) {
      const attempt = this.#waiting.shift();
      if (attempt === undefined) break;
      // It lost its lease or was requeued while it waited.
      if (attempt.phase !== "buffered") continue;
      const now = ports.clock.now();
      if (attempt.isPrefetched && (now >= attempt.startBy || now < attempt.receivedAt)) {
        this.requeue(attempt);
        this.recall();
        this.#worker.prefetchSizer.tooSlow();
        continue;
      }
      if (attempt.lease.until <= now) {
        // A blocked event loop also blocks lease renewal, so the job may be running elsewhere by now.
        this.requeue(attempt);
        continue;
      }
      leased.move(attempt, "running");
      markStarted(attempt, now);
      started += 1;
      loop.begin(attempt);
    }
    if (started === BURST_MAX) this.#endBurst();
    this.#watch();
  }

  /** Requeues every job that has not started. */
  requeueAll(): void {
    this.recall();
    for (const attempt of this.#worker.leased) this.requeue(attempt);
  }

  /** Requeues the prefetched jobs that have not started. */
  recall(): void {
    this.recalls += 1;
    for (let left = this.#waiting.length; left > 0; left--) {
      const attempt = this.#waiting.shift();
      if (attempt?.isPrefetched === true) this.requeue(attempt);
      else if (attempt?.phase === "buffered") this.#waiting.push(attempt);
    }
  }

  /** Requeues one job unless it has started. The claim of a prefetched job is undone. */
  requeue(attempt: Attempt): void {
    if (attempt.phase !== "buffered") return;
    attempt.settle(attempt.isPrefetched ? { reason: "unclaimed" } : requeued(attempt, "not_started"));
    this.#worker.loop.settle(attempt);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #endBurst(): void {
    this.#isBetweenBursts = true;
    afterMicrotasks(this.#worker.ports, () => {
      this.#isBetweenBursts = false;
      this.#worker.loop.step();
    });
  }

  /** Requeues jobs that are stuck behind slow handlers, so that other workers can run them. */
  #watch(): void {
    const newest = this.#waiting.peekBack();
    if (newest === undefined) return;
    const { clock } = this.#worker.ports;
    const now = clock.now();
    // Jobs with a short window are checked once in each. Those with a long one need no check before they are stuck.
    const isLong = newest.longWindowMs > 0;
    if (this.#timer !== undefined && (isLong || this.#timerDueAt <= now + START_MS)) return;
    const dueAt = Math.max(now + START_MS, isLong ? this.#firstStuckAt() : 0);
    const check = () => {
      this.#timer = undefined;
      if (this.#holds > 0) return;
      // A late timer means that the process was stalled, not that the handlers are slow.
      const isOnTime = clock.now() - dueAt < START_MS;
      if (isOnTime && clock.now() >= this.#firstStuckAt()) this.#requeueStuck();
      this.#watch();
    };
    this.#timer?.cancel();
    this.#timerDueAt = dueAt;
    this.#timer = clock.after(dueAt - now, check, { background: true });
  }

  /** When the first of the waiting jobs will have waited too long. */
  #firstStuckAt(): number {
    const { prefetchSizer } = this.#worker;
    let at = Number.POSITIVE_INFINITY;
    for (const { receivedAt, longWindowMs } of this.#waiting.toArray())
      at = Math.min(at, receivedAt + prefetchSizer.holdMs(longWindowMs));
    return at;
  }

  #requeueStuck(): void {
    this.recalls += 1;
    this.#worker.prefetchSizer.tooSlow();
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) this.requeue(next);
  }
}

/** Makes a run count from `now`. A job that has waited for its batch is marked again when that starts. */
export function markStarted(attempt: Attempt, now: number): void {
  attempt.startedAt = now;
}
