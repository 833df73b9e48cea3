/** Runs a transaction on an open SQLite database, in whichever thread calls it. */

import type { DatabaseSync } from "node:sqlite";
import type { Results, SqlFault, Transaction } from "../../features/history/sql.ts";

/** The outcome of a transaction, in a form that can cross threads. */
export type SqliteReply =
  { readonly results: Results } | { readonly message: string; readonly fault: SqlFault | "locked" | undefined };

/** SQLite's primary result codes. A user's index on invalid JSON has only the general one, and its message. */
const FAULTS: Readonly<Record<number, SqlFault | "locked">> = { 5: "locked", 18: "refused_value", 19: "refused_value" };

/** Returns the outcome of `work`. It never throws. */
export function replyOf(work: () => Results): SqliteReply {
  try {
    return { results: work() };
  } catch (error) {
    const { message, errcode = 0 } = error as Error & { errcode?: number };
    if (message.startsWith("no such table")) return { message, fault: "no_tables" };
    return { message, fault: message.includes("JSON") ? "refused_value" : FAULTS[errcode & 0xff] };
  }
}

/** Commits all of it, or throws and changes nothing. */
export function transact(database: DatabaseSync, { mode, statements }: Transaction): Results {
  database.exec(mode === "read" ? "BEGIN" : "BEGIN IMMEDIATE");
  try {
    const results: Results = [];
    for (const { text, values = [], isGuard } of statements) {
      results.push(database.prepare(text).all(...values));
      if (isGuard && results.at(-1)?.length === 0) break;
    }
    database.exec("COMMIT");
    return results;
  } finally {
    if (database.isTransaction) database.exec("ROLLBACK");
  }
}
