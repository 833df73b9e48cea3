/** The public flow classes, bound to a connection. */

import { QueueServices } from "../features/command/queue-services.ts";
import type { AnyQueues } from "../features/flow/add/flow-literal.ts";
import type { AddedFlowJob } from "../features/flow/add/flow-writer.ts";
import {
  FLOW_RELAY_SERVICE,
  type FlowRelayOptions as FlowRelayCoreOptions,
} from "../features/flow/relay/flow-relay.ts";
import { closingHistory, withOpened } from "../features/history/history.ts";
import { definitionOf, type QueueSource, queueNamesOf } from "../features/job/definition.ts";
import {
  FlowProducerCore,
  type FlowProducerOptions as FlowProducerCoreOptions,
} from "../features/queue/flow-producer.ts";
import type { Durable } from "../runtime/connection/connection-input.ts";
import { openHistory } from "../runtime/history/open-history.ts";
import { publishFlow } from "../runtime/telemetry/node-diagnostics.ts";
import type { Connected } from "./connected.ts";
import { constructorLease } from "./constructor-lease.ts";
import type { ReadingHistory } from "./reading-history.ts";

/**
 * Options of {@link FlowProducer}.
 * @interface
 */
export type FlowProducerOptions = Omit<FlowProducerCoreOptions, "history"> & ReadingHistory & Connected & Durable;

/**
 * Options of {@link FlowRelay}.
 * @interface
 */
export type FlowRelayOptions = FlowRelayCoreOptions & Connected;

/**
 * A flow producer: adds jobs that wait for other jobs, in one queue or across several.
 *
 * @example
 * const flows = new FlowProducer();
 * await flows.add({
 *   name: "report",
 *   queueName: "reports",
 *   children: [{ name: "fetch", queueName: "files", data: { path: "may.csv" } }],
 * });
 */
export class FlowProducer<Queues = AnyQueues> extends FlowProducerCore<Queues> {
  /** @throws EchoMQError `invalid_connection`, `unknown_option`, `invalid_option`, `unsupported`. */
  constructor(options: FlowProducerOptions = {}) {
    const { lease, keep } = constructorLease(options, options?.durability);
    const definitions = Array.isArray(options?.queues) ? options.queues.map(definitionOf) : [];
    const definition = definitions.find((each) => each?.history !== undefined);
    const opened = openHistory(options?.history, { engine: lease.engine, definition });
    // Its other queues may have no history, so the server must say which of them do.
    const history = opened && { ...opened, isDeclared: false };
    const lacksDatabase = history === undefined && options?.history !== false;
    super(closingHistory(lease, history), withOpened(options, history), { lacksDatabase });
    keep();
  }

  protected override onFlowAdded(jobs: readonly AddedFlowJob[]): void {
    publishFlow(jobs);
  }
}

/**
 * Relays finished children to their parents in other queues. Use it when no EchoMQ worker runs the children.
 *
 * @example
 * const relay = new FlowRelay(["files", "images"], { connection: "valkey://localhost:6379" });
 */
export class FlowRelay extends QueueServices {
  /** @throws EchoMQError `invalid_queue`, `invalid_connection`, `unknown_option`, `invalid_option`, `unsupported`. */
  constructor(queues: readonly QueueSource[], options: FlowRelayOptions = {}) {
    const { lease, keep } = constructorLease(options);
    super(queueNamesOf(queues), lease, FLOW_RELAY_SERVICE, options);
    keep();
  }
}
