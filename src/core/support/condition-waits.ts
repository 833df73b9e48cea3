/**
 * Promises that resolve when a condition holds. The owner calls `check` after each change.
 *
 * There is one entry per waiting call.
 */

/** The waits for one owner's conditions. */
export class Waits {
  readonly #waiting: { readonly isMet: () => boolean; readonly resolve: () => void }[] = [];
  #isOver = false;

  /** Resolves when the condition holds or `end` is called. */
  until(isMet: () => boolean): Promise<void> {
    if (this.#isOver || isMet()) return Promise.resolve();
    return new Promise((resolve) => {
      this.#waiting.push({ isMet, resolve });
    });
  }

  /** Resolves the waits whose conditions hold. */
  check(): void {
    if (this.#waiting.length === 0) return;
    for (const waiting of this.#waiting.splice(0)) {
      if (this.#isOver || waiting.isMet()) waiting.resolve();
      else this.#waiting.push(waiting);
    }
  }

  /** Resolves all current and future waits. */
  end(): void {
    this.#isOver = true;
    this.check();
  }
}
