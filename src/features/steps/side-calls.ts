/**
 * The calls of EchoMQ, other than steps, that a handler has in progress. They keep its job from being suspended.
 */

/** How often one outcome waits for reports, so that a loop that logs cannot hold it back forever. */
const REPORT_WAITS_MAX = 100;

/** The side calls of one run. */
export class SideCalls {
  readonly #onEnd: () => void;
  #count = 0;
  #reports = 0;
  #reportWaits = 0;

  constructor(onEnd: () => void) {
    this.#onEnd = onEnd;
  }

  get isBusy(): boolean {
    return this.#count > 0;
  }

  /** Counts `call` until it settles. A report is a call that a replay skips, such as a log line outside steps. */
  async track<Result>(call: Promise<Result>, isReport: boolean): Promise<Result> {
    this.#count += 1;
    this.#reports += Number(isReport);
    try {
      return await call;
    } finally {
      this.#count -= 1;
      this.#reports -= Number(isReport);
      this.#onEnd();
    }
  }

  /** Whether the next outcome must wait for a report. Otherwise it could overtake a branch that wins the replay. */
  holdsOutcome(): boolean {
    return this.#reports > 0 && this.#reportWaits++ < REPORT_WAITS_MAX;
  }

  noteDelivered(): void {
    this.#reportWaits = 0;
  }
}
