/** What the drivers of SQLite and PostgreSQL have in common. */

import type { Clock } from "../../core/engine/ports.ts";
import type { Results, SqlFault, Transaction } from "../../features/history/sql.ts";

/** One transaction in flight. Its signal ends it at a timeout, or when its client closes. */
export interface Call {
  readonly signal: AbortSignal;
  readonly clock: Clock;
  readonly timeoutMs: number;
}

/** An open database, which the clients of a process share. */
export interface Driver {
  run(transaction: Transaction, call: Call): Promise<Results>;
  /** Does not wait for the database. */
  close(): void;
}

/** A database's error, without the values that its own error may carry. */
export class DriverError extends Error {
  readonly fault: SqlFault | undefined;

  constructor(message: string, fault?: SqlFault) {
    super(message);
    this.fault = fault;
  }
}
