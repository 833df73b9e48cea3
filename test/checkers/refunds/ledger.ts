/** What the outside world has seen of an order. Its services are idempotent by key, as a payment provider is. */

import type { Service } from "./generator.ts";

export type Fact =
  | "charged"
  | "refunded"
  | "reached its shipment"
  | "shipped"
  | "recalled"
  | "rejected"
  | "mailed"
  | "rented"
  | "gave back"
  | "returned"
  | "stopped"
  | "failed to reach"
  | "crashed"
  | "deployed";

export interface Entry {
  /** In units since the order was placed. */
  readonly at: number;
  readonly fact: Fact;
  /** An item or a service. */
  readonly subject: string;
  readonly key: string;
}

export class Ledger {
  readonly entries: Entry[] = [];
  down: Service | undefined;
  readonly #now: () => number;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** A repeat with the same key has no effect. */
  record(fact: Fact, subject = "", key = ""): void {
    if (!this.all(fact, subject).some((entry) => entry.key === key))
      this.entries.push({ at: this.#now(), fact, subject, key });
  }

  /** Records an undo, unless its step had no effect. */
  reverse(done: Fact, undone: Fact, subject: string, key: string): void {
    if (this.all(done, subject).some((entry) => entry.key === key)) this.record(undone, subject, key);
  }

  reach(service: Service): void {
    if (this.down !== service) return;
    this.record("failed to reach", service);
    throw new Error(`The ${service} is down`);
  }

  all(fact: Fact, subject?: string): Entry[] {
    return this.entries.filter((entry) => entry.fact === fact && (subject ?? entry.subject) === entry.subject);
  }

  first(fact: Fact, subject?: string): Entry | undefined {
    return this.all(fact, subject)[0];
  }
}
