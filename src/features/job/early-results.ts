/**
 * Holds the result messages that arrive while an `addAndWait` has not yet learnt which job it waits for.
 *
 * Messages and replies use different connections, so a fast job's message can come first. At most
 * {@link MESSAGES_MAX} are held, and only while an add is in flight.
 */

import type { ResultMessage } from "../command/result-outcome.ts";

const MESSAGES_MAX = 1000;

/** The recent messages of one queue, numbered in order of arrival. */
export class EarlyResults {
  readonly #messages = new Map<string, { readonly number: number; readonly message: ResultMessage }>();
  #count = 0;
  /** Messages up to this number may have been missed. */
  #missedUpTo = 0;
  #addsInFlight = 0;

  get addsInFlight(): number {
    return this.#addsInFlight;
  }

  /** Starts holding messages for an add. Pass the returned number to {@link end}. */
  begin(): number {
    this.#addsInFlight++;
    return this.#count;
  }

  /** Returns the job's message since `begin`, `none` if there was none, or `unknown` if it may have been missed. */
  end(since: number, id: string): ResultMessage | "none" | "unknown" {
    const held = this.#messages.get(id);
    if (--this.#addsInFlight === 0) this.#messages.clear();
    if (held !== undefined && held.number > since) return held.message;
    return since < this.#missedUpTo ? "unknown" : "none";
  }

  hold(message: ResultMessage): void {
    if (this.#addsInFlight === 0) return;
    const previous = this.#messages.get(message.id);
    // The bare ID follows every longer message directly.
    if (previous?.number === this.#count && previous.message.waiters !== undefined) return;
    this.#messages.delete(message.id);
    this.#messages.set(message.id, { number: ++this.#count, message });
    if (this.#messages.size <= MESSAGES_MAX) return;
    const [oldest] = this.#messages.values();
    if (oldest === undefined) return;
    this.#messages.delete(oldest.message.id);
    this.#missedUpTo = Math.max(this.#missedUpTo, oldest.number);
  }

  /** Records that the subscription has only just started or resumed. */
  noteGap(): void {
    this.#missedUpTo = ++this.#count;
  }
}
