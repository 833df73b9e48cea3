/**
 * The steps of one run that want their first permit of one line. Only the first of them asks, and the others share its
 * refusal, so a thousand steps cost the server no more than one while they wait.
 *
 * A job can join the line only when none of its functions runs. Until then, this class decides when its steps go ahead
 * of the line and when they give way.
 */

import type { Clock } from "../../core/engine/ports.ts";
import type { LimiterHost } from "../permits/limiter-host.ts";
import type { Permit, PermitRequest } from "./permit.ts";
import type { Turn } from "./request-order.ts";

/** How many calls go ahead before the steps give way. Fewer would be fairer, but each turn costs a replay. */
const CALLS_PER_TURN = 32;

/** The shortest time for which they give way, which is also the shortest delay of a refusal. */
const YIELD_MS_MIN = 1000;

/** How long the answer that nothing else waits is used. */
const RIVAL_CHECK_MS = 100;

/** A step's refusal, and what it had asked for. */
interface Refusal {
  readonly ms: number;
  readonly rank: PermitRequest["rank"];
  readonly cost: number;
  /** The limiter gave it no chance to wait in place. */
  readonly isInstant: boolean;
}

export class FanOut {
  /** The latest refusal, unless a permit has followed. */
  refusal: (Refusal & { readonly at: number }) | undefined;
  readonly #clock: Clock;
  #last: Promise<unknown> | undefined;
  /** The calls that have gone ahead in this turn, when the first did, and how long a full turn took. */
  #calls = 0;
  #startedAt = 0;
  #turnMs = 0;
  #yieldedAt: number | undefined;
  /** The steps have given way for long enough, and have had no permit since. */
  #isOwed = false;
  #unrivalledAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isYielding(): boolean {
    return this.#yieldedAt !== undefined;
  }

  /** Returns what a request must wait for. */
  enter(turn: Turn): Promise<unknown> | undefined {
    const previous = this.#last;
    this.#last = turn.ended.then(() => previous);
    return previous;
  }

  /** Whether the next step goes ahead of the line. `isHolding`: its run holds a permit. */
  async goesAhead(permit: Permit, host: LimiterHost, isHolding: boolean): Promise<boolean> {
    if (this.#yieldedAt !== undefined) {
      if (this.#msSince(this.#yieldedAt) < this.#turnMs || (await host.isOutranked(permit.line))) return false;
      [this.#yieldedAt, this.#calls, this.#isOwed] = [undefined, 0, true];
    }
    if (this.#isOwed || (isHolding && this.#calls < CALLS_PER_TURN)) return true;
    const isKeptFromLine = this.refusal !== undefined && this.#msSince(this.refusal.at) >= YIELD_MS_MIN;
    if (!isHolding && !isKeptFromLine) return false;
    if (!(await this.#hasRival(permit, host))) return true;
    if (this.#calls >= CALLS_PER_TURN) this.#yieldedAt = this.#clock.now();
    return false;
  }

  noteGrant({ wentAhead }: { readonly wentAhead: boolean }): void {
    [this.refusal, this.#isOwed] = [undefined, false];
    if (!wentAhead) return;
    this.#calls += 1;
    if (this.#calls === 1) this.#startedAt = this.#clock.now();
    if (this.#calls === CALLS_PER_TURN) this.#turnMs = Math.max(YIELD_MS_MIN, this.#msSince(this.#startedAt));
  }

  /** Returns the steps' delay. The limiter's own covers its whole line, which would outlast their next turn. */
  noteRefusal({ ms: limiterMs, ...asked }: Refusal): number {
    const ms = this.#yieldedAt === undefined ? limiterMs : Math.min(limiterMs, Math.ceil(this.#turnMs));
    this.refusal = { ...asked, ms, at: this.#clock.now() };
    return ms;
  }

  /** Whether a job waits that the line would not put behind this one for its priority or age. */
  async #hasRival(permit: Permit, host: LimiterHost): Promise<boolean> {
    if (this.#msSince(this.#unrivalledAt) < RIVAL_CHECK_MS) return false;
    const queues = await permit.readWaitingQueues();
    if (queues.some((name) => name !== host.queue)) return true;
    if (queues.length > 0 && (await host.hasRival(permit.line))) return true;
    this.#unrivalledAt = this.#clock.now();
    return false;
  }

  /** The clock may have been set back. */
  #msSince(at: number): number {
    return Math.abs(this.#clock.now() - at);
  }
}
