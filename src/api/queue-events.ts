/** The public `QueueEvents` class, bound to a connection. */

import { QueueEventsCore, type QueueEventsOptions as QueueEventsCoreOptions } from "../features/event/queue-events.ts";
import { definitionOf, type QueueSource, queueNameOf } from "../features/job/definition.ts";
import type { Connected } from "./connected.ts";
import { constructorLease } from "./constructor-lease.ts";

/**
 * Options of {@link QueueEvents}.
 * @interface
 */
export type QueueEventsOptions = QueueEventsCoreOptions & Connected;

/**
 * Emits a queue's events, including those caused by other processes.
 *
 * @example
 * const events = new QueueEvents(mail);
 * events.on("completed", ({ id }) => console.log(`${id} is done`));
 * await events.waitUntilReady();
 */
export class QueueEvents extends QueueEventsCore {
  /**
   * Subscribes to a queue's events, from all processes.
   *
   * @throws EchoMQError `invalid_queue`, `invalid_connection`, `unknown_option`, `invalid_option`, `unsupported`.
   * @example
   * new QueueEvents(mail).on("dead", ({ id }) => console.log(`${id} has failed for good`));
   */
  constructor(queue: QueueSource, options: QueueEventsOptions = {}) {
    const { lease, keep } = constructorLease(options);
    super(queueNameOf(queue), lease, { ...options, codec: options?.codec ?? definitionOf(queue)?.store.codec });
    keep();
  }
}
