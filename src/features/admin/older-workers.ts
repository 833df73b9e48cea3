/** Warns about workers of releases that ignore a feature which the queue uses. */

import type { Engine } from "../../core/engine/engine.ts";
import type { Logger } from "../../core/engine/ports.ts";
import type { QueueKeys } from "../command/queue-keys.ts";
import { readWorkers, type WorkerInfo } from "./worker-registry.ts";

/** How often a worker that uses such a feature looks for older ones. */
const CHECK_EVERY_MS = 60_000;

/** Worker IDs named in one warning. */
const LISTED_MAX = 5;

interface WatchedQueue {
  readonly engine: Engine;
  readonly keys: QueueKeys;
  readonly logger: Logger;
}

async function warnOfWorkersBefore({ engine, keys, logger }: WatchedQueue, minor: number, harm: string): Promise<void> {
  // Workers of 0.1.0 and the Python workers of 0.2.0 report no version.
  const isOlder = ({ version = "0.1." }: WorkerInfo) => Number(/^0\.(\d+)\./.exec(version)?.[1]) < minor;
  const older = (await readWorkers({ engine, keys })).filter(isOlder);
  if (older.length === 0) return;
  logger.warn(
    `Queue ${keys.queue} has ${older.length} worker(s) older than EchoMQ 0.${minor}, which ${harm}. Upgrade them.`,
    { queue: keys.queue, workers: older.slice(0, LISTED_MAX).map(({ id }) => id) },
  );
}

/** Lets a running worker notice older ones. Each check runs in the background, at most once a minute. */
export class OlderWorkerWatch {
  readonly #queue: WatchedQueue;
  #checkedAt = Number.NEGATIVE_INFINITY;

  constructor(engine: Engine, keys: QueueKeys, logger: Logger) {
    this.#queue = { engine, keys, logger };
  }

  /** A versioned job is starting or resuming. */
  noteVersion(): void {
    const now = this.#queue.engine.ports.clock.now();
    if (Math.abs(now - this.#checkedAt) < CHECK_EVERY_MS) return;
    this.#checkedAt = now;
    // The worker reports an outage through its own calls, and the next check tries again.
    warnOfWorkersBefore(this.#queue, 5, "ignore the versions of its workflows").catch(() => undefined);
  }
}
