/** The public `Scheduler` class, bound to a connection. */

import { type QueueSource, queueNamesOf } from "../features/job/definition.ts";
import { SchedulerCore, type SchedulerOptions as SchedulerCoreOptions } from "../features/scheduler/scheduler.ts";
import type { Connected } from "./connected.ts";
import { constructorLease } from "./constructor-lease.ts";

/**
 * Options of {@link Scheduler}.
 * @interface
 */
export type SchedulerOptions = SchedulerCoreOptions & Connected;

/**
 * Runs job schedulers for queues that have no EchoMQ worker.
 *
 * @example
 * const scheduler = new Scheduler([mail, reports], { connection: "valkey://localhost:6379" });
 */
export class Scheduler extends SchedulerCore {
  /** @throws EchoMQError `invalid_queue`, `invalid_connection`, `unknown_option`, `invalid_option`, `unsupported`. */
  constructor(queues: readonly QueueSource[], options: SchedulerOptions = {}) {
    const { lease, keep } = constructorLease(options);
    super(queueNamesOf(queues), lease, options);
    keep();
  }
}
