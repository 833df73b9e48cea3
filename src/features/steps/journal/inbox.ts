/** The messages that a run has read and no wait has taken. They are kept by name, so a wait looks at no others. */

import type { Message } from "./journal.ts";
import type { StepEntry } from "./step-entry.ts";

/** Of two waits for one message, the later call gets it: the older wait may belong to a finished `Promise.race`. */
export function byClaim(a: StepEntry, b: StepEntry): number {
  return b.after - a.after || a.index - b.index;
}

/** The messages of one run. */
export class Inbox {
  size = 0;
  /** Oldest first, and never empty. */
  readonly #byName = new Map<string, Message[]>();
  /** By number, oldest first. */
  readonly #stubs = new Map<number, Message>();
  /** It grows with each read of stubs, so that a loop over a backlog needs few calls. */
  #readAhead = 0;

  get hasStubs(): boolean {
    return this.#stubs.size > 0;
  }

  /** The newest message of each name. */
  get newest(): Message[] {
    return [...this.#byName.values()].flatMap((messages) => messages.slice(-1));
  }

  add(message: Message): void {
    const messages = this.#byName.getOrInsert(message.name, []);
    messages.splice(messages.findLastIndex(({ number }) => number < message.number) + 1, 0, message);
    if (message.isStub) this.#stubs.set(message.number, message);
    this.size += 1;
  }

  /** Returns the numbers of some stubs, and of a few that follow them. */
  withReadAhead(numbers: readonly number[]): number[] {
    if (numbers.length === 0) return [];
    const first = Math.min(...numbers);
    const later = [...this.#stubs.keys()].filter((number) => number > first);
    return [...new Set([...numbers, ...later.slice(0, this.#readAhead)])];
  }

  removeStubs(numbers: readonly number[]): void {
    if (numbers.length > 0) this.#readAhead += 1;
    for (const number of numbers) {
      const stub = this.#stubs.get(number);
      if (stub !== undefined) this.remove(stub);
      this.#stubs.delete(number);
    }
  }

  remove(message: Message): void {
    const messages = this.#byName.get(message.name) ?? [];
    messages.splice(messages.indexOf(message), 1);
    if (messages.length === 0) this.#byName.delete(message.name);
    this.size -= 1;
  }

  /** The oldest message with one of these names that was sent by `dueAt`, or a stub that may be it. */
  find(names: readonly string[], dueAt: number): Message | undefined {
    let oldest: Message | undefined;
    for (const name of names) {
      const message = this.#byName.get(name)?.find(({ sentAt }) => sentAt <= dueAt);
      if (message !== undefined && (oldest === undefined || message.number < oldest.number)) oldest = message;
    }
    return oldest;
  }
}
