/** The calls of EchoMQ, other than steps, that a handler has in progress. They keep its job from being suspended. */

import type { Ports } from "../../../core/engine/ports.ts";
import type { LoopWaker } from "./loop-waker.ts";

/** How often one outcome waits for calls, so that a loop that logs cannot hold it back forever. */
const WAITS_MAX = 100;

/**
 * How many reads of children between two steps are left out of the job's timeout. Further ones count, or a timer that
 * polls would hide a hang. A read that directly follows another comes from a loop, not from a timer.
 */
const READS_MAX = 10;
const LOOP_READS_MAX = 1000;

/** A replay must reach its undos on a server that is slower now, so only its overlapping reads have a limit. */
const REPLAY_READS_MAX = 100;

/** The side calls of one run. */
export class SideCalls {
  readonly #ports: Ports;
  readonly #waker: LoopWaker;
  #count = 0;
  #holding = 0;
  #waits = 0;
  #reads = 0;
  #openReads = 0;
  #hasJustRead = false;

  constructor(ports: Ports, waker: LoopWaker) {
    this.#ports = ports;
    this.#waker = waker;
  }

  get isBusy(): boolean {
    return this.#count > 0;
  }

  /** Counts `call` until it settles. With `isHolding`, no outcome is delivered meanwhile. */
  async track<Result>(call: Promise<Result>, isHolding: boolean): Promise<Result> {
    this.#count += 1;
    this.#holding += Number(isHolding);
    try {
      return await call;
    } finally {
      this.#count -= 1;
      this.#holding -= Number(isHolding);
      this.#waker.noteChange();
    }
  }

  /** Whether the next outcome must wait for a call. Otherwise it could overtake a branch that wins the replay. */
  holdsOutcome(): boolean {
    return this.#holding > 0 && this.#waits++ < WAITS_MAX;
  }

  /** Starts a read of the job's children, and tells it whether its time counts towards the job's timeout. */
  async read<Reply>(send: (isPolling: boolean) => Promise<Reply>, isReplaying: boolean): Promise<Reply> {
    const replayMax = this.#openReads > 0 ? REPLAY_READS_MAX : Infinity;
    const newMax = this.#hasJustRead ? LOOP_READS_MAX : READS_MAX;
    this.#openReads += 1;
    try {
      return await send(++this.#reads > (isReplaying ? replayMax : newMax));
    } finally {
      this.#openReads -= 1;
      this.#hasJustRead = true;
      this.#ports.later(() => {
        this.#hasJustRead = false;
      });
    }
  }

  noteDelivered(): void {
    this.#waits = 0;
    this.#reads = 0;
  }
}
