/**
 * The steps of one run that want their first permit of one line. Only the first of them asks, and the others share its
 * refusal, so a thousand steps cost the server no more than one while they wait.
 *
 * A job can join the line only when none of its functions runs. Until then, its steps could only lose to the line or
 * pass it. Always losing would run a fan-out one call at a time, and always passing would let it take every permit. So
 * they go ahead for a turn of several calls, and then yield if a rival waits (docs/internals/limiter.md).
 */

import type { Clock } from "../../core/engine/ports.ts";
import type { LimiterHost } from "../permits/limiter-host.ts";
import type { Permit, PermitRequest } from "./permit.ts";
import { RequestOrder } from "./request-order.ts";

/** How many calls go ahead before the steps give way. Fewer would be fairer, but each turn costs a replay. */
const CALLS_PER_TURN = 32;

/** The shortest time for which they give way, which is also the shortest delay of a refusal. */
const YIELD_MS_MIN = 1000;

/** How long the answer that nothing else waits is used. */
const RIVAL_CHECK_MS = 100;

/** A step's refusal, and what it had asked for. */
export interface StepRefusal {
  readonly ms: number;
  readonly rank: PermitRequest["rank"];
  readonly permit: Permit;
  /** The limiter gave it no chance to wait in place. */
  readonly isInstant: boolean;
}

export class FanOut {
  /** It never learns of a grant, so the steps keep asking one after the other. */
  readonly order: Pick<RequestOrder, "enter"> = new RequestOrder();
  /** The latest refusal, unless a permit has followed. */
  refusal: StepRefusal | undefined;
  /** The time of the first refusal since the latest permit. */
  #refusedAt: number | undefined;
  readonly #clock: Clock;
  /** The calls that have gone ahead in this turn, when the first did, and how long a full turn took. */
  #calls = 0;
  #startedAt = 0;
  #turnMs = 0;
  #yieldedAt: number | undefined;
  /** Set during an extra turn: when it began, and how long its first permit took, once it has had one. */
  #extra: { readonly at: number; waitedMs?: number } | undefined;
  #unrivalledAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isYielding(): boolean {
    return this.#yieldedAt !== undefined;
  }

  /** Whether the next step goes ahead of the line. `isHolding`: its run holds a permit. */
  async goesAhead(permit: Permit, host: LimiterHost, isHolding: boolean): Promise<boolean> {
    // The steps have yielded, but a long function still keeps the job from joining the line. Once the others have had
    // as long as its turn took, it gets an extra turn. Otherwise its steps would starve until that function ends.
    if (this.#yieldedAt !== undefined)
      return this.#msSince(this.#yieldedAt) >= this.#turnMs && (await this.#beginExtraTurn(permit, host));
    // An extra turn lasts until its first permit. After that, any turn goes on while its calls overlap.
    const isOwed = this.#extra !== undefined && this.#calls === 0;
    if (isOwed || (isHolding && this.#calls < CALLS_PER_TURN)) return true;
    this.#extra = undefined;
    // A refused job normally leaves the worker at once. If it is still asking here, another function is keeping it.
    const isKeptFromLine = this.#refusedAt !== undefined && this.#msSince(this.#refusedAt) >= YIELD_MS_MIN;
    if (!isHolding && !isKeptFromLine) return false;
    // Without a rival, the line would pick this job next anyway, and yielding would only cost a replay.
    if (!(await this.#hasRival(permit, host))) return true;
    if (this.#calls < CALLS_PER_TURN) return await this.#beginExtraTurn(permit, host);
    this.#yieldedAt = this.#clock.now();
    return false;
  }

  noteGrant(permit: Permit, rank: PermitRequest["rank"]): void {
    [this.refusal, this.#refusedAt] = [undefined, undefined];
    if (rank !== "started") return;
    this.#calls += 1;
    if (this.#calls === 1) this.#startedAt = this.#clock.now();
    if (this.#calls === CALLS_PER_TURN) this.#turnMs = Math.max(YIELD_MS_MIN, this.#msSince(this.#startedAt));
    if (this.#extra === undefined) return;
    // Before this process begins another extra turn, the waiting jobs get as long as this one has taken, plus the time
    // that a permit needs to become free. Without the latter, a slow limit might have no permit for them in that gap.
    const ms = this.#msSince(this.#extra.at);
    this.#extra.waitedMs ??= ms;
    this.#postponeOthers(permit, ms + Math.max(this.#extra.waitedMs, permit.cost * permit.source.settings.unitMs));
  }

  /**
   * Returns when the steps ask again, in ms. That matters only while a running function keeps the job from the line.
   */
  noteRefusal(refusal: StepRefusal): number {
    this.#refusedAt ??= this.#clock.now();
    const { waitMs } = refusal.permit.source.settings;
    // A step that goes ahead was refused because the limit opens later than it may wait in place. It comes back shortly
    // before that, or a job from the line would get the permit.
    // For any other step, the limiter estimates how long the whole line needs, which can be far longer than the time
    // until this run's next turn. It asks again after one turn's length, and then at doubling intervals.
    const wantedMs =
      refusal.rank === "started" ? refusal.ms - waitMs / 2 : Math.max(this.#turnMs, this.#msSince(this.#refusedAt));
    const ms = Math.min(refusal.ms, Math.max(YIELD_MS_MIN, Math.ceil(wantedMs)));
    this.refusal = { ...refusal, ms };
    if (this.#extra !== undefined) this.#postponeOthers(refusal.permit, refusal.ms + waitMs);
    return ms;
  }

  async #beginExtraTurn(permit: Permit, host: LimiterHost): Promise<boolean> {
    const { line, source } = permit;
    if ((await host.isOutranked(line)) || !source.extraTurns.mayBegin(line, this.#clock.now())) return false;
    [this.#yieldedAt, this.#calls, this.#extra] = [undefined, 0, { at: this.#clock.now() }];
    this.#postponeOthers(permit, 2 * source.settings.waitMs);
    return true;
  }

  #postponeOthers({ line, source }: Permit, ms: number): void {
    source.extraTurns.postpone(line, { at: this.#clock.now(), ms: Math.max(YIELD_MS_MIN, ms) });
  }

  /** Whether another queue, another lane, a higher priority or started work waits in the line. */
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
