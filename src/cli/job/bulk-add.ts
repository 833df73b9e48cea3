/**
 * Adds one job per record, in batches.
 *
 * Jobs whose reply was lost are resent with the same IDs. Acknowledged jobs are not, since they may have finished. On a
 * final failure, the error names the record to resume from.
 */

import { isSilence, isUncertain } from "../../core/engine/connection-errors.ts";
import type { JobOptions } from "../../features/job/job-options.ts";
import type { QueueCore } from "../../features/queue/queue.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { CliError } from "../cli-error.ts";
import type { Host } from "../host.ts";
import type { JobRecord } from "../input/job-record.ts";

/** Batch limits, balancing throughput and memory. A single job may exceed the byte limit. */
const SLICE_JOBS = 1000;
const SLICE_BYTES = 4 * 2 ** 20;

/** Retries per batch, and the delay before each in ms. */
const RETRIES_MAX = 5;
const RETRY_DELAY_MS = 1000;

/** Bulk add options. */
export interface BulkAddOptions {
  readonly queue: QueueCore;
  /** Returns a record's data in the form that the queue's codec takes. */
  readonly dataOf: (record: JobRecord) => unknown;
  /** Name and options of every job. */
  readonly name: string;
  readonly options: JobOptions;
  readonly host: Host;
  /** Stops after the current batch. */
  readonly signal: AbortSignal;
  /** Called with the size of each finished batch. */
  readonly onAdded: (jobs: number) => void;
}

/** Adds all `records`. Throws on a server error or bad record; records before a bad one are added. */
export async function bulkAdd(records: AsyncIterable<JobRecord>, options: BulkAddOptions): Promise<void> {
  for await (const slice of slicesOf(records)) {
    if (options.signal.aborted) return;
    await addSlice(slice, options);
  }
}

async function* slicesOf(records: AsyncIterable<JobRecord>): AsyncGenerator<readonly JobRecord[]> {
  let slice: JobRecord[] = [];
  let bytes = 0;
  try {
    for await (const record of records) {
      if (slice.length > 0 && (slice.length >= SLICE_JOBS || bytes + record.payload.length > SLICE_BYTES)) {
        yield slice;
        slice = [];
        bytes = 0;
      }
      slice.push(record);
      bytes += record.payload.length;
    }
  } catch (error) {
    if (slice.length > 0) yield slice;
    throw error;
  }
  if (slice.length > 0) yield slice;
}

/** A record whose add is unconfirmed. */
interface UnconfirmedRecord extends JobRecord {
  /** Set once the record has been sent. */
  readonly id?: string;
}

async function addSlice(slice: readonly JobRecord[], bulk: BulkAddOptions): Promise<void> {
  let open: readonly UnconfirmedRecord[] = slice;
  // If the repeats of a call cannot be sent, their error would hide that the call itself may have run.
  let uncertain: unknown;
  for (let retries = 0; ; retries++) {
    try {
      await bulk.queue.addBulk(
        open.map((record) => {
          const { id } = record;
          return {
            name: bulk.name,
            data: bulk.dataOf(record),
            opts: id === undefined ? bulk.options : { ...bulk.options, id },
          };
        }),
      );
      return bulk.onAdded(slice.length);
    } catch (error) {
      if (isEchoMQError(error)) open = unconfirmedOf(open, error.details);
      if (isUncertain(error)) uncertain = error;
      if (!isEchoMQError(error) || !error.retryable || retries === RETRIES_MAX || bulk.signal.aborted) {
        throw stoppedAt(open, isSilence(error) ? (uncertain ?? error) : error);
      }
      await bulk.host.wait(RETRY_DELAY_MS, bulk.signal);
    }
  }
}

/** Returns a failed batch's unconfirmed records with their IDs, or all records if none were sent. */
function unconfirmedOf(
  open: readonly UnconfirmedRecord[],
  { ids, failed }: Readonly<Record<string, unknown>>,
): readonly UnconfirmedRecord[] {
  if (!Array.isArray(ids) || !Array.isArray(failed)) return open;
  const places = new Set<unknown>(failed);
  return open.map((record, at) => ({ ...record, id: String(ids[at]) })).filter((_, at) => places.has(at));
}

function stoppedAt(slice: readonly JobRecord[], error: unknown): unknown {
  if (!isEchoMQError(error)) return error;
  const [first, last] = [slice[0]?.position, slice.at(-1)?.position];
  const units = `${slice[0]?.unit}s`;
  const text =
    `${units} ${first} to ${last} may not all have been added; earlier ${units} were: ${error.message} Resume with ` +
    `--from-line ${first}.`;
  return new CliError("failed", text, { code: error.code, cause: error });
}
