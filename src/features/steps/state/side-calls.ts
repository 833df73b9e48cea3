/** The calls of EchoMQ, other than steps, that a handler has in progress. They keep its job from being suspended. */

/** How often one outcome waits for calls, so that a loop that logs cannot hold it back forever. */
const WAITS_MAX = 100;

/** The side calls of one run. */
export class SideCalls {
  readonly #onEnd: () => void;
  #count = 0;
  #holding = 0;
  #waits = 0;
  #reads = 0;

  constructor(onEnd: () => void) {
    this.#onEnd = onEnd;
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
      this.#onEnd();
    }
  }

  /** Whether the next outcome must wait for a call. Otherwise it could overtake a branch that wins the replay. */
  holdsOutcome(): boolean {
    return this.#holding > 0 && this.#waits++ < WAITS_MAX;
  }

  countRead(): number {
    return ++this.#reads;
  }

  noteDelivered(): void {
    this.#waits = 0;
    this.#reads = 0;
  }
}
