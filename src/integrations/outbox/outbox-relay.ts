/** The public `OutboxRelay` class, bound to a connection. */

import type { Connected } from "../../api/connected.ts";
import { constructorLease } from "../../api/constructor-lease.ts";
import type { Durable } from "../../runtime/connection/connection-input.ts";
import { RelayCore, type RelayOptions } from "./relay.ts";

/** Options of {@link OutboxRelay}. */
export type OutboxRelayOptions = RelayOptions & Connected & Durable;

/**
 * Moves committed jobs from the outbox table to their queues. Starts immediately and runs until it is closed.
 *
 * @example
 * const relay = new OutboxRelay({ database: pool, connection: "valkey://localhost:6379" });
 */
export class OutboxRelay extends RelayCore {
  /** @throws EchoMQError `invalid_connection`, `unknown_option`, `invalid_option`. */
  constructor(options: OutboxRelayOptions) {
    const { lease, keep } = constructorLease(options, options?.durability);
    super(lease, options);
    keep();
  }
}
