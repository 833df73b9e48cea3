/** The public `Scheduler` class, bound to a connection. */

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
 * const scheduler = new Scheduler(["mail", "reports"], { connection: "valkey://localhost:6379" });
 */
export class Scheduler extends SchedulerCore {
  /** @throws EchoMQError `invalid_queue`, `invalid_connection`, `unknown_option`, `invalid_option`, `unsupported`. */
  constructor(queueNames: readonly string[], options: SchedulerOptions = {}) {
    const { lease, keep } = constructorLease(options);
    super(queueNames, lease, options);
    keep();
  }
}
