/** Ties the life of a sandbox process to its parent, whose ID is its first argument. */

import { Worker as Thread } from "node:worker_threads";
import { killGroup } from "./kill-group.ts";

export function followParent(): void {
  const options = { workerData: Number(process.argv[2]), execArgv: [], env: {} };
  new Thread(new URL("./watchdog.js", import.meta.url), options).unref();
  // Service managers signal every process, but the worker decides when its jobs stop.
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => {});
  process.on("disconnect", () => {
    // Registered last, so that the module's own exit listeners run first.
    process.on("exit", killGroup).exit(0);
  });
}
