/**
 * The port to a history database. A transaction is sent as a whole list of statements, so SQLite's write lock never
 * waits for this process's event loop.
 */

/** One statement. If it has values, `?` marks each. Bytes stand for text in UTF-8, and need a cast to it. */
export interface Statement {
  readonly text: string;
  readonly values?: readonly (string | number | Uint8Array | null)[];
  /** If it returns no row, the transaction commits without the later statements. */
  readonly isGuard?: boolean;
}

/**
 * A `read` sees one state of the database, and writes nothing. A `write` is durable when it resolves. A `purge` has no
 * statements: it removes the deleted bytes from the database's files where that is possible, and throws if it has to
 * leave them.
 */
export interface Transaction {
  readonly mode: "read" | "write" | "purge";
  readonly statements: readonly Statement[];
  /** Whether what it changes is bounded. An erasure is not, because a job can have any number of endings. */
  readonly fitsInMemory?: boolean;
}

/** The rows of each statement that has run. A `bigint` may arrive as a string. */
export type Results = Record<string, unknown>[][];

/** What a failed transaction's `details.fault` says, if it is not an outage. */
export type SqlFault = "no_tables" | "refused_value";

/** A database. */
export interface Sql {
  readonly dialect: "sqlite" | "postgres";
  /** Ends in bounded time. Throws `history_unavailable`, after which a write may or may not have been committed. */
  run(transaction: Transaction): Promise<Results>;
}
