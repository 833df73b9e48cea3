/** The public `QueueEvents` class, bound to a connection. */

import { QueueEventsCore, type QueueEventsOptions as QueueEventsCoreOptions } from "../features/event/queue-events.ts";
import { type QueueSource, queueNameOf } from "../features/job/definition.ts";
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
 * const events = new QueueEvents("mail");
 * events.on("completed", ({ id }) => console.log(`${id} is done`));
 * await events.waitUntilReady();
 */
export class QueueEvents extends QueueEventsCore {
  /** @throws EchoMQError `invalid_queue`, `invalid_connection`, `unknown_option`, `invalid_option`, `unsupported`. */
  constructor(queue: QueueSource, options: QueueEventsOptions = {}) {
    const { lease, keep } = constructorLease(options);
    super(queueNameOf(queue), lease, options);
    keep();
  }
}
