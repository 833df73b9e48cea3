/**
 * The listeners that release a handler's resources when its run ends without it.
 *
 * A handler that goes on after a suspension was not idle after all, so its job is resumed. But a listener that aborts
 * the handler's work makes it reject too, and resuming would then repeat the suspension forever. The two cases are told
 * apart by time: a rejection in the turn of the event loop in which a listener runs or settles belongs to the listener.
 */

import { captureContext } from "../engine/context-ports.ts";
import type { Ports } from "../engine/ports.ts";

/** Who has added a listener: the handler with `step.onSuspend`, or a limiter that must return its permit. */
type ListenerOwner = "handler" | "limiter";

/** The listeners of one run. */
export class SuspendListeners {
  readonly #listeners = new Set<{ readonly call: () => unknown; readonly owner: ListenerOwner }>();
  readonly #onError: (error: unknown) => void;
  /** How many times a listener has run or settled in this turn. */
  #recentCount = 0;
  #handlerRejection: { readonly error: unknown } | undefined;

  constructor(onError: (error: unknown) => void) {
    this.#onError = onError;
  }

  /** Adds a listener, which runs in the async context of this call. Returns a function that removes it. */
  add(listener: () => unknown, owner: ListenerOwner): () => void {
    const inContext = captureContext();
    const entry = { call: () => inContext(listener), owner };
    this.#listeners.add(entry);
    return () => void this.#listeners.delete(entry);
  }

  /** Calls the listeners, the latest first. Returns whether the handler had any of its own. */
  callAll(ports: Pick<Ports, "later">): boolean {
    const listeners = [...this.#listeners].reverse();
    this.#listeners.clear();
    const noteTurn = (): void => {
      this.#recentCount += 1;
      ports.later(() => this.#recentCount--);
    };
    // A listener that awaits the work that it has aborted rejects with the handler's error, which is no failure.
    const report = (error: unknown): void => {
      ports.later(() => {
        if (this.#handlerRejection === undefined || this.#handlerRejection.error !== error) this.#onError(error);
      });
    };
    for (const { call } of listeners) {
      void new Promise((resolve) => resolve(call())).catch(report).then(noteTurn);
      noteTurn();
    }
    return listeners.some(({ owner }) => owner === "handler");
  }

  /** The handler has rejected. Calls `resume` unless a listener runs or settles in this turn, earlier or later. */
  noteRejection(ports: Pick<Ports, "later">, error: unknown, resume: () => void): void {
    this.#handlerRejection = { error };
    if (this.#recentCount === 0) ports.later(() => this.#recentCount === 0 && resume());
  }
}
