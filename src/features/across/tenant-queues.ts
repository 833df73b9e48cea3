/** Opens the queues in which a call looks for a tenant. */

import type { Engine } from "../../core/engine/engine.ts";
import { borrowed } from "../../core/support/engine-lease.ts";
import { readQueueNames } from "../command/queue-names.ts";
import { historyOf } from "../history/history.ts";
import { type QueueSource, queueNameOf, type UntypedQueue } from "../job/definition.ts";
import { QueueCore } from "../queue/queue.ts";

/**
 * Returns the store's queues, each as its definition if that is given. It includes those of which only the definition
 * or only history is left.
 */
export async function everyQueue(engine: Engine, definitions: readonly QueueSource[] = []): Promise<QueueSource[]> {
  const history = historyOf(engine);
  const past = history?.hasDatabase === true ? await history.tables.queues() : [];
  return [...[...(await readQueueNames(engine)), ...past].sort(), ...definitions];
}

/** Opens each queue once, and prefers a definition to a name. Pass the result to {@link closeQueues}. */
export function openQueues(engine: Engine, sources: readonly QueueSource[]): QueueCore[] {
  const byName = new Map<string, QueueSource>();
  for (const source of sources)
    if (typeof source !== "string" || !byName.has(source)) byName.set(queueNameOf(source), source);
  return [...byName.values()].map((source) => new QueueCore(source as UntypedQueue | string, borrowed(engine)));
}

export async function closeQueues(queues: readonly QueueCore[]): Promise<void> {
  await Promise.all(queues.map((queue) => queue.close()));
}
