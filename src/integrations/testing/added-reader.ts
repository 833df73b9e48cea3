/** Converts a job hash snapshot into the record that tests inspect. */

import { PAYLOAD_BYTES_MAX } from "../../core/support/defaults.ts";
import { type JobActions, storedJob } from "../../features/job/job.ts";
import type { PayloadCodec } from "../../features/payload/payload-codec.ts";
import type { AddedJobRecord } from "./added-job.ts";
import type { AddedRow } from "./job-book.ts";

/**
 * Decodes a snapshot. The world must use the same codec as the queue.
 * @throws EchoMQError `invalid_payload`, `unknown_codec`, `unknown_key` or `decryption_failed` if decoding fails.
 */
export async function readAdded(added: AddedRow, actions: JobActions, codec: PayloadCodec): Promise<AddedJobRecord> {
  const { queue, id, row, dueAt, addedAt } = added;
  const job = await storedJob({ actions, codec, payloadBytesMax: PAYLOAD_BYTES_MAX }, id, row);
  return {
    queue,
    id,
    name: job.name,
    data: job.data,
    delayMs: dueAt === undefined ? 0 : Math.max(0, dueAt - addedAt),
    state: job.state,
    priority: job.priority,
    lane: job.lane,
    jobId: job.jobId,
    deduplicationId: job.deduplicationId,
    schedulerId: job.schedulerId,
    options: job.options,
    job,
  };
}
