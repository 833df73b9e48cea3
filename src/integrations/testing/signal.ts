/**
 * Signals let tests wait for an event instead of sleeping. Call `emit` from the code under test or pass it as a
 * listener. An unarmed signal costs one comparison and stores nothing, so it is safe in production. An armed signal
 * buffers values until they are awaited.
 */

/** Maximum buffered values. Exceeding it is an error. */
export const SIGNAL_VALUES_MAX = 10_000;

interface Waiting<T> {
  readonly matches: (value: T) => boolean;
  readonly resolve: (value: T) => void;
}

export class Signal<T = void> {
  /** `undefined` until the signal is armed. */
  #kept: T[] | undefined;
  readonly #waiting: Waiting<T>[] = [];

  /** Emits a value. Bound, so it can be passed as a listener. */
  readonly emit = (value: T): void => {
    if (this.#kept !== undefined) this.#deliver(value, this.#kept);
  };

  get isArmed(): boolean {
    return this.#kept !== undefined;
  }

  /** Starts buffering values and returns the signal. Idempotent. */
  arm(): this {
    this.#kept ??= [];
    return this;
  }

  /** Clears the buffer and stops buffering. Existing waiters keep waiting until the signal is armed again. */
  disarm(): void {
    this.#kept = undefined;
  }

  /**
   * Arms the signal and resolves to the oldest buffered or next emitted value, optionally filtered by `matches`. Each
   * value goes to one waiter.
   */
  next(matches: (value: T) => boolean = () => true): Promise<T> {
    this.#kept ??= [];
    const at = this.#kept.findIndex((value) => matches(value));
    if (at >= 0) return Promise.resolve(this.#kept.splice(at, 1)[0] as T);
    return new Promise((resolve) => {
      this.#waiting.push({ matches, resolve });
    });
  }

  /** The next `count` values, in order. */
  async take(count: number): Promise<T[]> {
    const values: T[] = [];
    while (values.length < count) values.push(await this.next());
    return values;
  }

  #deliver(value: T, kept: T[]): void {
    const at = this.#waiting.findIndex((waiting) => waiting.matches(value));
    if (at >= 0) {
      this.#waiting.splice(at, 1)[0]?.resolve(value);
      return;
    }
    if (kept.length === SIGNAL_VALUES_MAX)
      throw new Error(`a signal can hold at most ${SIGNAL_VALUES_MAX} unread values`);
    kept.push(value);
  }
}
