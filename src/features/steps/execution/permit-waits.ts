/**
 * Measures how long a step's function waits for the permits of limiters, so that no display counts that as work.
 *
 * The function waits while one of its calls has asked for a permit and none is using one. The outer call of nested
 * limiters does not use its permit while the inner one waits.
 */

import type { Clock } from "../../../core/engine/ports.ts";
import type { PermitCall } from "../../permits/limiter-host.ts";
import { WAIT_MS_MIN, type WorkTimes } from "../journal/step-times.ts";

/** Further waits of an attempt are added to the last of these, which keeps the totals right. */
const WAITS_MAX = 4;

/** Receives the limiter when a wait begins. When it ends, receives for how long the function has been working. */
export type OnPermitWait = (change: { readonly limiter: string } | { readonly workedMs: number }) => void;

/** The waits of one attempt. */
export class PermitWaits {
  /** The limiter of the latest wait that was long enough to be stored. */
  limiter: string | undefined;
  readonly #clock: Clock;
  readonly #onChange: OnPermitWait;
  /** The work and the waits before `#workingSince`, in turn. */
  readonly #lengths: number[] = [];
  readonly #startedAt: number;
  #waitedMs = 0;
  #workingSince: number;
  #wait: { readonly limiter: string; readonly since: number } | undefined;
  #asking = 0;
  #using = 0;
  #hasEnded = false;

  constructor(clock: Clock, startedAt: number, onChange: OnPermitWait) {
    this.#clock = clock;
    this.#startedAt = startedAt;
    this.#workingSince = startedAt;
    this.#onChange = onChange;
  }

  /** Notes that a call asks for its permits. */
  ask(limiter: string, { isNested }: { readonly isNested: boolean }): PermitCall {
    const outer = Number(isNested);
    let isGranted = false;
    this.#count(limiter, 1, -outer);
    return {
      onGrant: () => {
        isGranted = true;
        this.#count(limiter, -1, 1);
      },
      onEnd: () => (isGranted ? this.#count(limiter, 0, outer - 1) : this.#count(limiter, -1, outer)),
    };
  }

  /** Ends the attempt. Returns its times, unless it worked throughout. */
  end(): WorkTimes | undefined {
    this.#hasEnded = true;
    this.#endWait();
    if (this.#lengths.length === 0) return undefined;
    const lengths = [...this.#lengths, this.#clock.now() - this.#workingSince].map(Math.round);
    return (lengths[0] ?? 0) < WAIT_MS_MIN ? lengths.slice(2) : lengths;
  }

  /** Unlike the stored times, these count even the shortest wait. */
  get totals(): { readonly workMs: number; readonly waitedMs: number } {
    return { workMs: Math.max(0, this.#clock.now() - this.#startedAt - this.#waitedMs), waitedMs: this.#waitedMs };
  }

  #count(limiter: string, asking: number, using: number): void {
    this.#asking += asking;
    this.#using += using;
    const isWaiting = this.#asking > 0 && this.#using <= 0;
    if (this.#hasEnded || isWaiting === (this.#wait !== undefined)) return;
    if (isWaiting) this.#wait = { limiter, since: this.#clock.now() };
    else this.#endWait();
    this.#onChange(isWaiting ? { limiter } : { workedMs: this.#clock.now() - this.#workingSince });
  }

  #endWait(): void {
    const [wait, now] = [this.#wait, this.#clock.now()];
    this.#wait = undefined;
    this.#waitedMs += Math.max(0, now - (wait?.since ?? now));
    if (wait === undefined || now - wait.since < WAIT_MS_MIN) return;
    const [worked = 0, waited = 0] = this.#lengths.splice(2 * (WAITS_MAX - 1));
    this.#lengths.push(worked + wait.since - this.#workingSince, waited + now - wait.since);
    this.#workingSince = now;
    this.limiter = wait.limiter;
  }
}
