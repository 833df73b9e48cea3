/** The public stream classes, bound to a connection. */

import { probeOf } from "../core/engine/probe.ts";
import { EventStreamCore, type EventStreamOptions as EventStreamCoreOptions } from "../features/stream/event-stream.ts";
import { StreamConsumerCore } from "../features/stream/stream-consumer.ts";
import type { StreamHandler } from "../features/stream/stream-events.ts";
import type { StreamConsumerOptions as StreamConsumerCoreOptions } from "../features/stream/stream-options.ts";
import type { Connected } from "./connected.ts";
import { constructorLease } from "./constructor-lease.ts";

/**
 * Options of {@link EventStream}.
 * @interface
 */
export type EventStreamOptions = EventStreamCoreOptions & Connected;

/**
 * A record stream attached to a queue. Append records, read them by time, or follow new ones.
 *
 * @example
 * const paid = new EventStream("orders", "paid", { maxLength: 100_000 });
 * const id = await paid.append({ order: "4711", amount: "12.50" });
 * for await (const record of paid.tail({ from: "start" })) console.log(record.id, record.fields);
 */
export class EventStream extends EventStreamCore {
  /**
   * @throws EchoMQError `invalid_queue`, `invalid_stream`, `invalid_connection`, `unknown_option`, `invalid_option`,
   *   `unsupported`.
   */
  constructor(queueName: string, name: string, options: EventStreamOptions = {}) {
    const { lease, keep } = constructorLease(options);
    super(queueName, name, lease, options);
    keep();
  }
}

/**
 * Options of {@link StreamConsumer}.
 * @interface
 */
export type StreamConsumerOptions = StreamConsumerCoreOptions & Connected;

/**
 * Reads a stream in a consumer group. Each record goes to one consumer per group and is retried until it succeeds.
 *
 * @example
 * const mailer = new StreamConsumer("orders", "paid", ({ fields }) => sendReceipt(fields.order), {
 *   group: "mailer",
 *   from: "start",
 * });
 */
export class StreamConsumer extends StreamConsumerCore {
  /**
   * @throws EchoMQError `invalid_queue`, `invalid_stream`, `invalid_name`, `invalid_handler`, `invalid_connection`,
   *   `unknown_option`, `invalid_option`, `unsupported`.
   */
  constructor(queueName: string, streamName: string, handler: StreamHandler, options: StreamConsumerOptions) {
    const { lease, keep } = constructorLease(options);
    probeOf(lease.engine.ports)?.refuse("a StreamConsumer");
    super(queueName, streamName, handler, lease, options);
    keep();
  }
}
