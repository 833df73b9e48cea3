/** Warns about workers of releases that ignore lane defaults, back-off and slot fairness. */

import type { Engine } from "../../core/engine/engine.ts";
import type { Logger } from "../../core/engine/ports.ts";
import type { QueueKeys } from "../command/queue-keys.ts";
import { readWorkers, type WorkerInfo } from "./worker-registry.ts";

/** How often a worker that runs the jobs of lanes looks for older ones. */
const CHECK_EVERY_MS = 60_000;

/** Worker IDs named in one warning. */
const LISTED_MAX = 5;

/** Whether a worker is older than 0.3. Those of 0.1.0 and the Python workers of 0.2.0 report no version. */
function isOlderWorker({ version }: WorkerInfo): boolean {
  return version === undefined || /^0\.[0-2]\./.test(version);
}

/** Logs a warning if the queue has tenancy settings and a registered worker of an older release. */
export async function warnOfOlderWorkers(engine: Engine, keys: QueueKeys, logger: Logger): Promise<void> {
  if ((await engine.command(["HEXISTS", keys.meta, "tenancy"])) !== 1) return;
  const older = (await readWorkers({ engine, keys })).filter(isOlderWorker);
  if (older.length === 0) return;
  logger.warn(
    `Queue ${keys.queue} has ${older.length} worker(s) older than EchoMQ 0.3, which ignore its lane defaults, ` +
      "backlog caps and fairness. Upgrade them.",
    { queue: keys.queue, workers: older.slice(0, LISTED_MAX).map(({ id }) => id) },
  );
}

/** Lets a running worker notice an older one that starts later. */
export class OlderWorkerWatch {
  readonly #engine: Engine;
  readonly #keys: QueueKeys;
  readonly #logger: Logger;
  #checkedAt: number;

  constructor(engine: Engine, keys: QueueKeys, logger: Logger) {
    this.#engine = engine;
    this.#keys = keys;
    this.#logger = logger;
    this.#checkedAt = engine.ports.clock.now();
  }

  /** Checks in the background, at most once a minute. */
  check(): void {
    const now = this.#engine.ports.clock.now();
    if (Math.abs(now - this.#checkedAt) < CHECK_EVERY_MS) return;
    this.#checkedAt = now;
    // The worker reports an outage through its own calls, and the next check tries again.
    warnOfOlderWorkers(this.#engine, this.#keys, this.#logger).catch(() => undefined);
  }
}
