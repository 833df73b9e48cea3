/**
 * A checksum of a BullMQ queue's jobs and schedulers. Target queues store it, and a later release compares it during a
 * rollback, so what goes into it must not change.
 */

import { createHash } from "node:crypto";
import type { Bytes } from "../../../protocol/bytes.ts";
import type { SourceJob } from "./source-jobs.ts";

/** Takes the jobs in the order of `jobPages`, and then the schedulers. */
export class Digest {
  /** The latest `timestamp` of the jobs so far. */
  newestAt = 0;
  readonly #hash = createHash("sha256");

  addJobs(state: string, jobs: readonly SourceJob[]): void {
    for (const job of jobs) {
      this.#hash.update(state + JSON.stringify(job));
      this.newestAt = Math.max(this.newestAt, job.json.timestamp);
    }
  }

  addSchedulers(schedulers: readonly { id: Bytes; record: Bytes }[]): void {
    for (const { id, record } of schedulers) this.#hash.update(id + record);
  }

  end(): string {
    return this.#hash.digest("hex");
  }
}
