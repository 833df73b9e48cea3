/** The demo's mail service. A visitor breaks and repairs it by running one of two schedulers from the dashboard. */

import { type Engine, Queue, Worker } from "../../index.ts";

/** An outage ends by itself after this long. */
const OUTAGE_MS = 600_000;

/** Every leap day, so that in practice they run only on request. */
const HARDLY_EVER = { pattern: "0 0 29 2 *" };

export class MailService {
  readonly #connection: Engine;
  #downUntil = 0;

  constructor(engine: Engine) {
    this.#connection = engine;
  }

  /** Creates the schedulers and their worker. */
  async open(): Promise<void> {
    const connection = this.#connection;
    const switches = {
      "break-mail-service": () => this.#setDownFor(OUTAGE_MS),
      "repair-mail-service": () => this.#setDownFor(0),
    };
    const queue = new Queue("demo-controls", { connection });
    for (const name of Object.keys(switches)) await queue.upsertJobScheduler(name, HARDLY_EVER, { name, data: {} });
    new Worker("demo-controls", switches, { connection, heartbeatInterval: "8s" }).on("error", () => {});
  }

  /** Throws during an outage, as `fetch` would. */
  send(): void {
    if (this.#connection.ports.clock.now() >= this.#downUntil) return;
    const cause = Object.assign(new Error("connect ECONNREFUSED mail.example.com:443"), { code: "ECONNREFUSED" });
    throw new Error("Could not reach the mail service", { cause });
  }

  #setDownFor(ms: number): void {
    this.#downUntil = this.#connection.ports.clock.now() + ms;
  }
}
