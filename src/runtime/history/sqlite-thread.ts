/**
 * The script of SQLite's thread. It opens the file for each transaction, which costs about a millisecond. In return the
 * file is whole and unlocked in between, so it can be copied, or replaced by a backup, and its folder can come later.
 */

import { existsSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { parentPort, workerData } from "node:worker_threads";
import type { Results, Transaction } from "../../features/history/sql.ts";
import { replyOf, transact } from "./sqlite-transaction.ts";

/** How long it waits for a lock. Reads queue behind that wait, so the driver does any longer one. */
const LOCK_MS = 25;
const PURGE_LOCK_MS = 3000;

/** The server drops a job once its row is committed, so a commit must survive a power cut. */
const FOR_WRITING = "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA secure_delete = ON";

/** Otherwise each index page of an insert goes to a temporary file, and to the log again whenever 2 MB are full. */
const IN_MEMORY = "PRAGMA temp_store = MEMORY; PRAGMA cache_size = -65536";

function run(path: string, transaction: Transaction): Results {
  const { mode } = transaction;
  const timeout = mode === "purge" ? PURGE_LOCK_MS : LOCK_MS;
  // A reader creates no file. It finds an empty database instead.
  using database = new DatabaseSync(mode === "read" && !existsSync(path) ? ":memory:" : path, { timeout });
  if (mode === "read") return transact(database, transaction);
  database.exec(FOR_WRITING);
  if (mode === "purge") return purge(database);
  if (transaction.fitsInMemory) database.exec(IN_MEMORY);
  const results = transact(database, transaction);
  // Closing would do this too, but under a lock that fails other programs' reads.
  database.exec("PRAGMA wal_checkpoint(PASSIVE)");
  return results;
}

/** `secure_delete` misses the copies that an entry has left behind when it moved between pages. */
function purge(database: DatabaseSync): Results {
  database.exec("VACUUM");
  if (database.prepare("PRAGMA wal_checkpoint(TRUNCATE)").get()?.["busy"] === 0) return [];
  throw new Error("another program is reading the file");
}

parentPort?.on("message", ({ id, transaction }: { id: number; transaction: Transaction }) => {
  parentPort?.postMessage({ id, reply: replyOf(() => run(workerData as string, transaction)) }, []);
});
