/**
 * Runs transactions on SQLite: a file in a thread of its own, so that neither a lock nor a disk blocks the event loop.
 */

import type { Worker } from "node:worker_threads";
import { sleep } from "../../core/support/sleep.ts";
import type { Results, Transaction } from "../../features/history/sql.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { quote } from "../../protocol/quote.ts";
import { type Call, type Driver, DriverError } from "./driver.ts";
import { newMemoryDatabase, startSqliteThread } from "./sqlite-ports.ts";
import { replyOf, type SqliteReply, transact } from "./sqlite-transaction.ts";

/** It tries a locked file for about three seconds, so that the error names the lock and not a timeout. */
const LOCK_TRIES = 24;
const LOCK_RETRY_MS = 100;

/** A database in memory that needs neither a thread nor real time. It lasts until it is collected. */
export function openPrivateSqlite(): Driver {
  const database = newMemoryDatabase();
  const run = async (transaction: Transaction) =>
    resultsOf(
      replyOf(() => transact(database, transaction)),
      "memory",
    );
  return { run, close() {} };
}

/** The file at an absolute path. Its thread keeps the process alive only while it works. */
export class SqliteFile implements Driver {
  readonly #path: string;
  readonly #waiting = new Map<number, (reply: SqliteReply) => void>();
  #thread: Worker | undefined;
  #lastId = 0;

  constructor(path: string) {
    this.#path = path;
  }

  async run(transaction: Transaction, { signal, clock }: Call): Promise<Results> {
    if (transaction.mode === "purge") {
      // It rewrites the whole file, and reads must not queue behind that.
      const own = new SqliteFile(this.#path);
      return resultsOf(await own.#send(transaction).finally(() => own.close()), this.#path);
    }
    for (let tries = 1; ; tries++) {
      const reply = await this.#send(transaction);
      if ("results" in reply || reply.fault !== "locked" || tries === LOCK_TRIES) return resultsOf(reply, this.#path);
      await sleep(clock, LOCK_RETRY_MS);
      signal.throwIfAborted();
    }
  }

  close(): void {
    this.#thread?.unref();
    void this.#thread?.terminate();
  }

  #send(transaction: Transaction): Promise<SqliteReply> {
    this.#thread ??= this.#start();
    const thread = this.#thread;
    const id = ++this.#lastId;
    thread.ref();
    thread.postMessage({ id, transaction }, []);
    return new Promise((resolve) => this.#waiting.set(id, resolve));
  }

  #start(): Worker {
    const thread = startSqliteThread(this.#path);
    let message = "its thread has ended";
    thread.on("message", ({ id, reply }: { id: number; reply: SqliteReply }) => {
      this.#waiting.get(id)?.(reply);
      this.#waiting.delete(id);
      if (this.#waiting.size === 0) thread.unref();
    });
    thread.on("error", (error) => {
      message = causeText(error);
    });
    thread.on("exit", () => {
      this.#thread = undefined;
      for (const resolve of this.#waiting.values()) resolve({ message, fault: undefined });
      this.#waiting.clear();
    });
    return thread;
  }
}

function resultsOf(reply: SqliteReply, path: string): Results {
  if ("results" in reply) return reply.results;
  throw new DriverError(`${reply.message} (${quote(path)})`, reply.fault === "locked" ? undefined : reply.fault);
}
