/** `echomq/bullmq`: runs BullMQ's own classes on EchoMQ (docs/guide/bullmq-backend.md). */

import type { BackendFactory } from "bullmq";
import { probeOf } from "../../core/engine/probe.ts";
import { assertKnownOptions } from "../../core/support/option-check.ts";
import type { ConnectionInput } from "../../runtime/connection/connection-input.ts";
import { connectWithRealClock } from "../../runtime/connection/real-clock.ts";
import { assembleBackend } from "./backend/echomq-backend.ts";
import { warnOfDatabase, warnOfOtherCopies, warnOfSelect } from "./bypass-warnings.ts";
import { closeIfDuplicate, connectionOf, isClientOpen, withTimeouts } from "./connection-options.ts";
import { Warnings } from "./warnings.ts";

export { type MigrationOptions, type MigrationResult, migrateFromBullMQ } from "./migrate-from-bullmq.ts";
export type { Problem as MigrationItem } from "./migration/problems.ts";
export type { MigratedQueue } from "./migration/survey.ts";
export { serverInfo } from "./server-info.ts";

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
  const warnings = new Warnings();
  let hasCheckedCopies = false;
  let hasWarnedOfDatabase = false;
  return (name, opts, { blocking = false, withBlockingConnection = false } = {}) => {
    if (blocking) void closeIfDuplicate(opts.connection);
    const isWorker = withBlockingConnection;
    const connection = withTimeouts(options.connection ?? connectionOf(opts.connection), { isWorker });
    const backend = assembleBackend({
      name,
      opts,
      warnings,
      isWorker,
      failsFast: (connection as { offline?: unknown }).offline === "fail",
      source: () => connectWithRealClock(connection),
      mayReconnect: () => !blocking && isClientOpen(opts.connection),
    });
    const { ports } = backend.store.session.engine;
    if (isWorker) probeOf(ports)?.refuse("BullMQ's workers");
    if (options.connection === undefined && !hasWarnedOfDatabase)
      hasWarnedOfDatabase = warnOfSelect(opts.connection, ports) || warnOfDatabase(opts.connection, ports);
    if (!hasCheckedCopies) warnOfOtherCopies(ports);
    hasCheckedCopies = true;
    return backend;
  };
}
