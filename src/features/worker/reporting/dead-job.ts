/** The arguments of a worker's `dead` event. */

import { Job, type JobActions } from "../../job/job.ts";
import { type Occurrence, readOverrides } from "../../job/stored-options.ts";

/** Why a job is dead. */
export interface JobDeath {
  /** The job's `deathReason`, except that a job which died because its child did has `child` instead of `failed`. */
  readonly reason: "failed" | "child" | "crashed" | "cancelled" | "expired" | "deadline";
  /** The error that ended the last run. If no handler was running, a `job_failed` error with the job's `lastError`. */
  readonly error: unknown;
  /** Whether an undo has failed or was skipped, as in a failed rerun. `queue.explain` says what the job needs. */
  readonly hasFailedCleanUp: boolean;
}

/** A job that has just died. Retention may already have deleted it. */
export class DeadJob<Data = unknown, Name extends string = string> extends Job<Data, Name> {
  /** The data as a handler gets it; `undefined` if it cannot be decoded. */
  readonly data: Data;
  /** The job's custom ID, if any. */
  readonly jobId: string | undefined;
  /** The job's lane, if any. */
  readonly lane: string | undefined;
  readonly #opts: string;

  constructor(
    actions: JobActions,
    job: Pick<DeadJob<Data, Name>, "id" | "name" | "data" | "jobId" | "lane">,
    opts: string,
  ) {
    super(actions, job.id, job.name);
    this.data = job.data;
    this.jobId = job.jobId;
    this.lane = job.lane;
    this.#opts = opts;
  }

  protected override get occurrence(): Occurrence | undefined {
    return readOverrides(this.#opts).occurrence;
  }
}

/** Why an attempt's job is dead. `isByChild`: it began to wait for its children, and one had already failed. */
export interface DeathCause {
  readonly error: unknown;
  readonly isByChild: boolean;
}
