/** One client's use of a database: it shares the driver with the rest of the process, and bounds each transaction. */

import type { Clock } from "../../core/engine/ports.ts";
import { timeoutAfter } from "../../core/support/timeout-after.ts";
import type { Results, Sql, Transaction } from "../../features/history/sql.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { type Driver, DriverError } from "./driver.ts";

/** A database that is not open yet. */
export interface Database {
  readonly dialect: Sql["dialect"];
  /** Clients with the same key share a driver. */
  readonly key: unknown;
  open(): Driver;
}

/** A reader waits for a read, but only the server's backlog for a write. A purge copies the whole file. */
const TIMEOUT_MS = { read: 4000, write: 30_000, purge: 3_600_000 };

const shared = new Map<unknown, { readonly driver: Driver; readonly users: Set<ClientSql> }>();

/** It opens the driver on first use, so a client that never reads, or fails to construct, holds nothing. */
export class ClientSql implements Sql {
  readonly dialect: Sql["dialect"];
  readonly #database: Database;
  readonly #clock: Clock;
  readonly #calls = new Set<AbortController>();
  #isClosed = false;

  constructor(database: Database, clock: Clock) {
    this.dialect = database.dialect;
    this.#database = database;
    this.#clock = clock;
  }

  async run(transaction: Transaction): Promise<Results> {
    if (this.#isClosed) throw closed();
    const call = new AbortController();
    const { signal } = call;
    const timeoutMs = TIMEOUT_MS[transaction.mode];
    const expire = (stall: string) => call.abort(new Error(`no reply in ${timeoutMs / 1000} s${stall}`));
    const timer = timeoutAfter(this.#clock, timeoutMs, expire);
    this.#calls.add(call);
    try {
      return await new Promise((resolve, reject) => {
        signal.addEventListener("abort", () => reject(signal.reason as Error));
        this.#driver().run(transaction, { signal, clock: this.#clock, timeoutMs }).then(resolve, reject);
      });
    } catch (error) {
      if (this.#isClosed) throw closed();
      const details = { fault: error instanceof DriverError ? error.fault : undefined };
      throw new EchoMQError("history_unavailable", `Cannot use the history database: ${causeText(error)}`, { details });
    } finally {
      timer.cancel();
      this.#calls.delete(call);
    }
  }

  /** Rejects its open transactions, and closes the driver if no other client uses it. */
  close(): void {
    this.#isClosed = true;
    for (const call of this.#calls) call.abort();
    const entry = shared.get(this.#database.key);
    if (entry?.users.delete(this) !== true || entry.users.size > 0) return;
    shared.delete(this.#database.key);
    entry.driver.close();
  }

  #driver(): Driver {
    const { key } = this.#database;
    const { driver, users } = shared.getOrInsertComputed(key, () => ({
      driver: this.#database.open(),
      users: new Set(),
    }));
    users.add(this);
    return driver;
  }
}

function closed(): EchoMQError {
  return new EchoMQError("closed", "The client was closed before the history database had replied");
}
