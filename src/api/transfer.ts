/** The public functions that export, import and copy queues. */

import {
  type ExportOptions as ExportCoreOptions,
  type ExportReport,
  exportChunks,
} from "../features/admin/transfer/export-queues.ts";
import type { ExportChunks } from "../features/admin/transfer/export-reader.ts";
import {
  type ImportOptions as ImportCoreOptions,
  type ImportReport,
  importChunks,
} from "../features/admin/transfer/import-queues.ts";
import { connect } from "../runtime/connection/connect.ts";
import type { ConnectionInput } from "../runtime/connection/connection-input.ts";
import type { Connected } from "./connected.ts";

/**
 * Options of {@link exportQueues}.
 * @interface
 */
export type ExportOptions = ExportCoreOptions & Connected;

/**
 * Options of {@link importQueues}.
 * @interface
 */
export type ImportOptions = ImportCoreOptions & Connected;

/**
 * Exports queues as newline-delimited JSON that {@link importQueues} accepts on any engine. The source is not modified.
 * Fails if a queue changes during the export, so pause it first or set `running`.
 *
 * @example
 * await pipeline(exportQueues({ queues: ["mail"] }), createWriteStream("mail.ndjson"));
 *
 * @throws EchoMQError `queue_changed`, `queue_unsound`, `invalid_queue`, `invalid_connection`, `unknown_option`,
 *   `invalid_option`.
 */
export async function* exportQueues(options: ExportOptions = {}): AsyncGenerator<Uint8Array, ExportReport, undefined> {
  const lease = connect(options?.connection);
  try {
    return yield* exportChunks(lease.engine, options);
  } finally {
    await lease.release();
  }
}

/**
 * Imports an export into queues that hold nothing but limits. `source` is chunks of bytes or text, or preferably a
 * function that returns them: it is called twice, so a damaged export is rejected before any write. If the import fails
 * partway, the queues stay paused; run it again to resume.
 *
 * @example
 * await importQueues(() => createReadStream("mail.ndjson"), { connection: "valkey://localhost:6379" });
 *
 * @throws EchoMQError `bad_export`, `queue_not_empty`, `evicting_server`, `queue_unsound`, `invalid_queue`,
 *   `invalid_connection`, `unknown_option`, `invalid_option`.
 */
export async function importQueues(
  source: ExportChunks | (() => ExportChunks),
  options: ImportOptions = {},
): Promise<ImportReport> {
  const lease = connect(options?.connection);
  try {
    return await importChunks(lease.engine, source, options);
  } finally {
    await lease.release();
  }
}

/**
 * Copies queues from one connection to another by exporting and importing them.
 *
 * @throws EchoMQError the errors of {@link exportQueues} and {@link importQueues}.
 */
export async function copyQueues(
  from: ConnectionInput,
  to: ConnectionInput,
  options: Omit<ExportCoreOptions, "onProgress"> & Pick<ImportCoreOptions, "onProgress"> = {},
): Promise<ImportReport> {
  const { onProgress, ...rest } = options;
  const chunks = exportQueues({ ...rest, connection: from });
  return await importQueues(chunks, {
    connection: to,
    signal: rest.signal,
    ...(onProgress === undefined ? {} : { onProgress }),
  });
}
