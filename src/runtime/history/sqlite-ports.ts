/** Opens SQLite. It imports neither that nor `Worker`, whose script Turbopack would try to bundle. */

import { existsSync } from "node:fs";
import { dirname, extname, join } from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { fileURLToPath } from "node:url";
import type { Worker } from "node:worker_threads";
import { unlessThrown } from "../../core/support/unless-thrown.ts";

/** Starts the thread for a file. It needs none of the process's flags, whose loaders and agents would only slow it. */
export function startSqliteThread(path: string): Worker {
  // An application's bundle may have no module URL at all.
  const own = unlessThrown(() => fileURLToPath(import.meta.url)) ?? "";
  const script = join(dirname(own), `sqlite-thread${extname(own)}`);
  if (own === "" || !existsSync(script))
    throw new Error("SQLite needs EchoMQ's own files. Mark echomq as external in your bundler");
  const { Worker: Thread } = process.getBuiltinModule("node:worker_threads");
  return new Thread(script, { workerData: path, execArgv: [], env: { ...process.env, NODE_OPTIONS: "" } });
}

/** Creates a database in this thread's memory. */
export function newMemoryDatabase(): DatabaseSync {
  return new (process.getBuiltinModule("node:sqlite").DatabaseSync)(":memory:");
}
