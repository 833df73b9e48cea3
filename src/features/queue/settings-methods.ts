/** The methods of `Queue` for the settings that the server stores: limits, retention, events and order. */

import { assertLane } from "../../core/support/option-check.ts";
import { type QueueOrder, readQueueOrder, setQueueOrder } from "../command/queue-order.ts";
import { type EventKeeping, readEventKeeping, setEventKeeping } from "../event/event-storage.ts";
import { Lane } from "../lane/lane.ts";
import { type LimitsChange, type QueueLimits, readQueueLimits, setQueueLimits } from "../rate-limit/limits.ts";
import { warnOfBareAge } from "../retention/bare-age-warning.ts";
import {
  type QueueRetention,
  type RetentionChange,
  readQueueRetention,
  setQueueRetention,
} from "../retention/queue-retention.ts";
import { type DrainOptions, drainLane } from "../search/drain-jobs.ts";
import { AdminMethods } from "./admin-methods.ts";
import { CONTEXT } from "./queue-context.ts";
import type { PayloadMap } from "./queue-options.ts";

/** A part of `Queue`; see queue.ts. */
export abstract class SettingsMethods<Payloads extends PayloadMap<Payloads>> extends AdminMethods<Payloads> {
  /**
   * Sets global `concurrency`, the `rate` limit and rate limits per job name (`names`), and for tenants the defaults of
   * all `lanes`, a backlog cap (`maxWaiting`) and `fairness`. They apply from the next claim or add. Omitted limits are
   * unchanged; `null` removes one. A limited job keeps its position and uses no attempt.
   *
   * @throws EchoMQError `invalid_limit`, `invalid_rate`, `invalid_lane`, `unknown_option`, `invalid_option`, `full`.
   * @example
   * await queue.setLimits({ concurrency: 10, rate: { max: 100, duration: "1s" } });
   */
  async setLimits(change: LimitsChange): Promise<void> {
    await setQueueLimits(this[CONTEXT].requireOpen(), change);
  }

  /** Returns the queue's current limits. Use `lane(name)` for lane limits. */
  async limits(): Promise<QueueLimits> {
    const context = this[CONTEXT].requireOpen();
    return await readQueueLimits(context);
  }

  /**
   * Returns a handle to configure and inspect a lane, without contacting the server.
   *
   * @throws EchoMQError `invalid_lane` for an invalid name.
   */
  lane(name: string): Lane {
    assertLane(name);
    const context = this[CONTEXT];
    const { engine, logger, lanes, queue } = context;
    const drain = (options: DrainOptions) => drainLane(context, name, options);
    return new Lane(name, { engine, logger, lanes, queue, drain, assertOpen: () => void context.requireOpen() });
  }

  /**
   * Sets the retention of completed jobs, used when the job, `defaultJobOptions` and the worker set none. `null` clears
   * it, so none are kept. Excess jobs are deleted ten per completion, or by `clean`. `age` applies only to future
   * completions.
   *
   * @throws EchoMQError `invalid_option`, `unknown_option`, `shared_mode`.
   * @example
   * await queue.setRetention({ removeOnComplete: { count: 1000, age: "1d" } });
   */
  async setRetention(change: RetentionChange): Promise<void> {
    const context = this[CONTEXT].requireOpen();
    await setQueueRetention(context, change);
    warnOfBareAge(change, context.logger);
  }

  /** Returns the queue's retention setting; see {@link setRetention}. */
  async retention(): Promise<QueueRetention> {
    const context = this[CONTEXT].requireOpen();
    return await readQueueRetention(context);
  }

  /**
   * Stores events in the bounded `events` stream, which you can read with `EventStream` or `StreamConsumer`. `null`
   * stops storing; existing events stay until trimmed.
   *
   * @throws EchoMQError `invalid_option`, `unknown_option`, `shared_mode`.
   * @example
   * await queue.keepEvents({ maxBytes: 10_000_000, maxAge: "7d" });
   */
  async keepEvents(keeping: EventKeeping | null): Promise<void> {
    const context = this[CONTEXT].requireOpen();
    await setEventKeeping(context, keeping);
  }

  /** Returns the event retention limits, or `undefined` if events are not stored. */
  async keptEvents(): Promise<EventKeeping | undefined> {
    const context = this[CONTEXT].requireOpen();
    return await readEventKeeping(context);
  }

  /**
   * Sets the order within each priority for all producers and workers: `id` (the default), `fifo` (arrival at the
   * server) or `lifo` (newest first). With the last two, retried and reprioritised jobs go to the back. Jobs that
   * already wait keep their order.
   *
   * @throws EchoMQError `invalid_option`, `shared_mode`, `unsupported`.
   */
  async setOrder(order: QueueOrder): Promise<void> {
    const context = this[CONTEXT].requireOpen();
    await setQueueOrder(context, order);
  }

  /** Returns the order within each priority; see {@link setOrder}. */
  async order(): Promise<QueueOrder> {
    const context = this[CONTEXT].requireOpen();
    return await readQueueOrder(context);
  }
}
