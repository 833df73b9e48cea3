/**
 * Orders the parallel requests of code that has had no permit, so that each knows whether a call was made before it.
 * If they all asked at once, a job could keep refusing itself, or restart for one call and repeat the others.
 */

/** One request, which includes the limiters that are nested directly in it. */
export interface Turn {
  /** Resolves when the innermost function has been called, or the request has failed. */
  readonly ended: Promise<void>;
  readonly end: () => void;
}

export function createTurn(): Turn {
  let end = (): void => {};
  const ended = new Promise<void>((resolve) => {
    end = resolve;
  });
  return { ended, end };
}

export class RequestOrder {
  #last: Promise<void> | undefined;
  #firstGranted: Turn | undefined;

  get hasHadPermit(): boolean {
    return this.#firstGranted !== undefined;
  }

  /** Returns what a request must wait for. */
  enter(turn: Turn): Promise<void> | undefined {
    // This request may come from inside a call whose permit the earlier ones wait for.
    if (this.#firstGranted !== undefined) return this.#firstGranted.ended;
    const previous = this.#last;
    // An aborted request ends before its turn.
    this.#last = turn.ended.then(() => previous);
    return previous;
  }

  noteGrant(turn: Turn): void {
    this.#firstGranted ??= turn;
  }
}
