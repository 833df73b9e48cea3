/** The messages that a run has read and no wait has taken. They are kept by name, so a wait looks at no others. */

import type { Message } from "../journal/journal.ts";

/** The messages of one run. */
export class Inbox {
  size = 0;
  /** Oldest first, and never empty. */
  readonly #byName = new Map<string, Message[]>();

  add(message: Message): void {
    if (!this.#byName.has(message.name)) this.#byName.set(message.name, []);
    this.#byName.get(message.name)?.push(message);
    this.size += 1;
  }

  remove(message: Message): void {
    const messages = this.#byName.get(message.name) ?? [];
    messages.splice(messages.indexOf(message), 1);
    if (messages.length === 0) this.#byName.delete(message.name);
    this.size -= 1;
  }

  /** The oldest message with one of these names that was sent by `dueAt`. */
  find(names: readonly string[], dueAt: number): Message | undefined {
    let oldest: Message | undefined;
    for (const name of names) {
      const message = this.#byName.get(name)?.find(({ sentAt }) => sentAt <= dueAt);
      if (message !== undefined && (oldest === undefined || message.number < oldest.number)) oldest = message;
    }
    return oldest;
  }
}
