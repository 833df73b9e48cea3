/**
 * Warns when a process that named no connection exits with unprocessed jobs in memory, usually because an environment
 * variable was not set.
 */

import type { Logger } from "../../core/engine/ports.ts";
import { EVERY_QUEUE } from "../../protocol/key-names.ts";
import type { EmbeddedEngine } from "../../storage/embedded/embedded-engine.ts";
import { jobKey } from "../../transition/store/keys.ts";

/** The stores that already have an exit listener. */
const watched = new WeakSet<EmbeddedEngine>();

/** Checks the store when the process exits. Only the first call for a store has an effect. */
export function warnOfUnprocessedAtExit(store: EmbeddedEngine, logger: Logger): void {
  if (typeof process === "undefined" || watched.has(store)) return;
  watched.add(store);
  // Edge runtimes have a `process` without events.
  process.once?.("exit", () => {
    const jobs = unprocessedCount(store);
    if (jobs === 0) return;
    logger.warn(
      "The process is exiting with unprocessed jobs. No connection was set, so they were only in memory and are lost",
      {
        jobs,
        action: "set connection or ECHOMQ_URL; use memory: to silence this warning",
      },
    );
  });
}

/** Uses the synchronous adapter, because an exit listener cannot wait. */
function unprocessedCount({ adapter }: EmbeddedEngine): number {
  return adapter.step(() => {
    const keys = adapter.run("KEYS", [jobKey(EVERY_QUEUE, `JOB${"?".repeat(11)}`)]) as readonly string[];
    return keys.filter((key) => {
      const state = adapter.run("HGET", [key, "state"]);
      return state !== "completed" && state !== "dead";
    }).length;
  });
}
