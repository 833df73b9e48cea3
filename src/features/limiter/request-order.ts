/**
 * Makes the parallel requests of code that has had no permit ask one after the other.
 *
 * Take `Promise.all` of three calls. If they asked at once, each would ask as a new job. One could get a permit while
 * another is refused, so the job would restart and repeat the first, possibly forever. In order, either the first is
 * refused and no call has been made, or it is granted and the others wait in place as started work.
 */

/** A request's place in that order. Limiters that are nested directly in each other share one ticket. */
export interface Ticket {
  /** Resolves when the innermost function has been called, or the request has failed. */
  readonly ended: Promise<void>;
  readonly end: () => void;
}

export function createTicket(): Ticket {
  const { promise, resolve } = Promise.withResolvers<void>();
  return { ended: promise, end: resolve };
}

export class RequestOrder {
  #last: Promise<void> | undefined;
  #firstGranted: Ticket | undefined;

  get hasHadPermit(): boolean {
    return this.#firstGranted !== undefined;
  }

  /** Returns what a request must wait for. */
  enter(ticket: Ticket): Promise<void> | undefined {
    // After the first grant, the order no longer matters. Keeping it could deadlock: this request may come from inside
    // the granted call, whose permit the earlier requests are waiting for.
    if (this.#firstGranted !== undefined) return this.#firstGranted.ended;
    const previous = this.#last;
    // An aborted request ends early, and the next one must still wait for those before it.
    this.#last = ticket.ended.then(() => previous);
    return previous;
  }

  noteGrant(ticket: Ticket): void {
    this.#firstGranted ??= ticket;
  }
}
