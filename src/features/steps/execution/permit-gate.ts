/**
 * Keeps the steps that a limiter has refused from all starting again for a single permit.
 *
 * Under a token bucket, a job is resumed for each permit. If every refused step then entered its function, a fan-out
 * would cost the square of its size. So they start in order: each permit lets two more start, which reaches any
 * concurrency in a few rounds, and a refusal also applies to those that have not started.
 */

import type { Clock, Timer } from "../../../core/engine/ports.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import type { PermitWait } from "../../retry/control-error.ts";
import type { Deadline } from "../contract/step-request.ts";

/** How many steps start in place of one that has its permit or has ended. */
const STARTS_PER_PERMIT = 2;

/** One more step starts after this long, so that a function that hangs before its call cannot hold up the others. */
const START_EVERY_MS = 1000;

/** How a refused step waits. */
export interface SharedWait {
  readonly permit: PermitWait;
  readonly deadline: Deadline;
}

/** The steps of one run that wait for one line. */
export class PermitGate {
  readonly #clock: Clock;
  readonly #line: Bytes;
  /** The steps that have started, and have had neither a permit nor a refusal. */
  readonly #asking = new Set<object>();
  /** The steps that have not started, in order. */
  readonly #held = new Map<object, (wait: SharedWait | undefined) => void>();
  #timer: Timer | undefined;

  constructor(clock: Clock, line: Bytes) {
    this.#clock = clock;
    this.#line = line;
  }

  /** Resolves to `undefined` when the step may start, or to the refusal that it shares. */
  enter(step: object): Promise<SharedWait | undefined> {
    return new Promise((resolve) => {
      this.#held.set(step, resolve);
      if (this.#asking.size === 0) this.#start(1);
      else if (this.#timer === undefined) this.#resetTimer();
    });
  }

  /** A permit of another line, such as that of an outer call, says nothing about this one. */
  notePermit(step: object, line: Bytes): void {
    if (line === this.#line) this.leave(step);
  }

  /** The step waits again. If this line has refused its first call, the steps that have not started wait with it. */
  noteWait(step: object, permit: PermitWait | undefined, deadline: Deadline): void {
    if (!this.#asking.has(step) || permit?.isShared !== true || permit.line !== this.#line) return;
    for (const resolve of this.#held.values()) resolve({ permit, deadline });
    this.#held.clear();
  }

  /** The step no longer asks for its permit. Only the first call for a step counts. */
  leave(step: object): void {
    if (this.#asking.delete(step)) this.#start(STARTS_PER_PERMIT);
  }

  #start(count: number): void {
    let left = count;
    for (const [step, resolve] of this.#held) {
      if (left-- === 0) break;
      this.#held.delete(step);
      this.#asking.add(step);
      resolve(undefined);
    }
    this.#resetTimer();
  }

  #resetTimer(): void {
    this.#timer?.cancel();
    this.#timer = this.#held.size === 0 ? undefined : this.#clock.after(START_EVERY_MS, () => this.#start(1));
  }
}
