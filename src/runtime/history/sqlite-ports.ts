/**
 * Opens SQLite. Every queue loads this file, so it imports no module of Node.js: a bundler for another platform would
 * fail, and Turbopack would try to bundle the script of a `Worker`.
 */

import type { DatabaseSync } from "node:sqlite";
import type { Worker } from "node:worker_threads";
import { unlessThrown } from "../../core/support/unless-thrown.ts";

/** Starts the thread for a file. It needs none of the process's flags, whose loaders and agents would only slow it. */
export function startSqliteThread(file: string): Worker {
  const { existsSync } = process.getBuiltinModule("node:fs");
  const path = process.getBuiltinModule("node:path");
  const { fileURLToPath } = process.getBuiltinModule("node:url");
  // An application's bundle may have no module URL at all.
  const own = unlessThrown(() => fileURLToPath(import.meta.url)) ?? "";
  const script = path.join(path.dirname(own), `sqlite-thread${path.extname(own)}`);
  if (own === "" || !existsSync(script))
    throw new Error("SQLite needs EchoMQ's own files. Mark echomq as external in your bundler");
  const { Worker: Thread } = process.getBuiltinModule("node:worker_threads");
  return new Thread(script, { workerData: file, execArgv: [], env: { ...process.env, NODE_OPTIONS: "" } });
}

/** Creates a database in this thread's memory. */
export function newMemoryDatabase(): DatabaseSync {
  return new (process.getBuiltinModule("node:sqlite").DatabaseSync)(":memory:");
}
