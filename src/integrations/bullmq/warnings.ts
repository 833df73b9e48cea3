/** Logs each kind of warning once per queue and backend factory, even if the application keeps opening queues. */

import { qualifiedNameOf } from "./names.ts";
import type { QueueStore } from "./queue-store.ts";

/** Beyond this many entries, warnings can repeat. */
const SEEN_MAX = 10_000;

interface Warning {
  readonly code: string;
  readonly message: string;
  readonly action: string;
  readonly jobId?: string;
}

export class Warnings {
  readonly #seen = new Set<string>();

  isFirst(topic: string, queue: string): boolean {
    const key = `${topic}\0${queue}`;
    if (this.#seen.has(key)) return false;
    if (this.#seen.size >= SEEN_MAX) this.#seen.clear();
    this.#seen.add(key);
    return true;
  }

  warn({ name, session }: QueueStore, { message, ...fields }: Warning): void {
    if (this.isFirst(message, name))
      session.engine.ports.logger.warn(message, { queue: qualifiedNameOf(name), ...fields });
  }
}
