/** Opens the queues in which a call looks for a tenant. */

import type { Engine } from "../../core/engine/engine.ts";
import { borrowed } from "../../core/support/engine-lease.ts";
import { readQueueNames } from "../command/queue-names.ts";
import { historyOf } from "../history/history.ts";
import { type QueueSource, queueNameOf, type UntypedQueue } from "../job/definition.ts";
import { QueueCore } from "../queue/queue.ts";

/**
 * Returns the names of the store's queues in order. `withPast` adds those of which only history is left. A pause or a
 * cancellation does without, so that it works while the database is down.
 */
export async function everyQueue(engine: Engine, { withPast = true } = {}): Promise<string[]> {
  const history = withPast ? historyOf(engine) : undefined;
  const past = history?.hasDatabase === true ? await history.tables.queues() : [];
  return [...new Set([...(await readQueueNames(engine)), ...past])].sort();
}

/** The queues of one call. */
export class TenantQueues {
  readonly #engine: Engine;
  readonly #open = new Map<string, QueueCore>();

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** Returns each of the queues once. It opens the new ones, and prefers a definition to a name. */
  open(sources: readonly QueueSource[]): QueueCore[] {
    const definitions = sources.filter((source) => typeof source !== "string");
    return [...new Set(sources.map(queueNameOf))].map((name) => {
      const source = (definitions.find((each) => queueNameOf(each) === name) ?? name) as UntypedQueue | string;
      return this.#open.getOrInsertComputed(name, () => new QueueCore(source, borrowed(this.#engine)));
    });
  }

  async close(): Promise<void> {
    await Promise.all([...this.#open.values()].map((queue) => queue.close()));
  }
}
