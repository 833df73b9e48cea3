/** `echomq/bullmq`: runs BullMQ's own classes on EchoMQ (docs/guide/bullmq-backend.md). */

import type { BackendFactory } from "bullmq";
import { assertKnownOptions } from "../../core/support/option-check.ts";
import type { ConnectionInput } from "../../runtime/connection/engine-registry.ts";
import { connectWithRealClock } from "../../runtime/connection/real-clock.ts";
import { EchoMQBackend } from "./backend/echomq-backend.ts";
import { connectionOf, isClientInstance } from "./connection-options.ts";

export interface BackendOptions {
  /** Where all queues are stored, such as `"memory:"`. By default each queue uses its own `connection` option. */
  readonly connection?: ConnectionInput | undefined;
}

/**
 * Creates a backend factory for BullMQ 6.
 *
 * @example
 * setDefaultBackendFactory(createBackend());
 */
export function createBackend(options: BackendOptions = {}): BackendFactory {
  assertKnownOptions(options, { owner: "createBackend", known: ["connection"] });
  return (name, opts, { blocking = false, withBlockingConnection = false } = {}) => {
    // QueueEvents duplicates a client for its backend to own. EchoMQ does not use that copy.
    if (blocking && isClientInstance(opts.connection)) opts.connection.disconnect();
    const session = () => connectWithRealClock(options.connection ?? connectionOf(opts.connection));
    return new EchoMQBackend({ name, opts, session, isWorker: withBlockingConnection });
  };
}
