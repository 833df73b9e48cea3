/**
 * Adds one job per line, in batches.
 *
 * Jobs whose reply was lost are resent with the same IDs. Acknowledged jobs are not, since they may have finished. On a
 * final failure, the error names the line to resume from.
 */

import type { JobOptions } from "../../features/job/job-options.ts";
import type { QueueCore } from "../../features/queue/queue.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { CliError } from "../cli-error.ts";
import type { Host } from "../host.ts";
import type { JsonLine } from "./json-lines.ts";

/** Batch limits, balancing throughput and memory. A single job may exceed the byte limit. */
const SLICE_JOBS = 1000;
const SLICE_BYTES = 4 * 2 ** 20;

/** Retries per batch, and the delay before each in ms. */
const REPEATS_MAX = 5;
const REPEAT_WAIT_MS = 1000;

/** Bulk add options. */
export interface BulkAddOptions {
  readonly queue: QueueCore;
  /** Name and options of every job. */
  readonly name: string;
  readonly options: JobOptions;
  readonly host: Host;
  /** Stops after the current batch. */
  readonly signal: AbortSignal;
  /** Called with the size of each finished batch. */
  readonly onAdded: (jobs: number) => void;
}

/** Adds all `lines`. Throws on a server error or bad line; lines before a bad one are added. */
export async function bulkAdd(lines: AsyncIterable<JsonLine>, options: BulkAddOptions): Promise<void> {
  for await (const slice of slicesOf(lines)) {
    if (options.signal.aborted) return;
    await addSlice(slice, options);
  }
}

async function* slicesOf(lines: AsyncIterable<JsonLine>): AsyncGenerator<readonly JsonLine[]> {
  let slice: JsonLine[] = [];
  let bytes = 0;
  try {
    for await (const line of lines) {
      if (slice.length > 0 && (slice.length >= SLICE_JOBS || bytes + line.bytes > SLICE_BYTES)) {
        yield slice;
        slice = [];
        bytes = 0;
      }
      slice.push(line);
      bytes += line.bytes;
    }
  } catch (error) {
    if (slice.length > 0) yield slice;
    throw error;
  }
  if (slice.length > 0) yield slice;
}

/** A line whose add is unconfirmed. */
interface OpenLine extends JsonLine {
  /** Set once the line has been sent. */
  readonly id?: string;
}

async function addSlice(slice: readonly JsonLine[], bulk: BulkAddOptions): Promise<void> {
  let open: readonly OpenLine[] = slice;
  for (let repeats = 0; ; repeats++) {
    try {
      await bulk.queue.addBulk(
        open.map(({ value, id }) => {
          return { name: bulk.name, data: value, opts: id === undefined ? bulk.options : { ...bulk.options, id } };
        }),
      );
      return bulk.onAdded(slice.length);
    } catch (error) {
      if (isEchoMQError(error)) open = stillOpen(open, error.details);
      if (!isEchoMQError(error) || !error.retryable || repeats === REPEATS_MAX || bulk.signal.aborted) {
        throw stoppedAt(open, error);
      }
      await bulk.host.wait(REPEAT_WAIT_MS, bulk.signal);
    }
  }
}

/** Returns a failed batch's unconfirmed lines with their IDs, or all lines if none were sent. */
function stillOpen(open: readonly OpenLine[], { ids, failed }: Readonly<Record<string, unknown>>): readonly OpenLine[] {
  if (!Array.isArray(ids) || !Array.isArray(failed)) return open;
  const places = new Set<unknown>(failed);
  return open.map((line, at) => ({ ...line, id: String(ids[at]) })).filter((_, at) => places.has(at));
}

function stoppedAt(slice: readonly JsonLine[], error: unknown): unknown {
  if (!isEchoMQError(error)) return error;
  const [first, last] = [slice[0]?.line, slice.at(-1)?.line];
  const text =
    `lines ${first} to ${last} may not all have been added; earlier lines were: ${error.message} Resume with ` +
    `--from-line ${first}.`;
  return new CliError("failed", text, { code: error.code, cause: error });
}
