/** A worker's log lines about workflows that do not match their code. */

import type { Clock, Logger } from "../../../core/engine/ports.ts";
import { jobLabel } from "../../../core/support/mistake-log.ts";
import { ThrottledLog } from "../../../core/support/throttled-log.ts";
import type { TurnJob } from "../../command/turn-call.ts";
import type { Mismatch } from "../../job/blocked-state.ts";

/** The warnings of one worker. */
export class WorkflowWarnings {
  readonly #logger: Logger;
  readonly #subject: string;
  readonly #blocked: ThrottledLog<Mismatch["reason"] | "cancelled">;

  constructor(clock: Clock, logger: Logger, subject: string) {
    this.#logger = logger;
    this.#subject = subject;
    this.#blocked = new ThrottledLog(clock, logger, subject);
  }

  /** Warns at most once a minute for each reason and for cancelled jobs, and logs every try at the debug level. */
  blocked(job: TurnJob, { message, ...fields }: Mismatch, isCancelled: boolean): void {
    const text = `${jobLabel(job)} is blocked. ${message}`;
    this.#logger.debug(`${this.#subject}: ${text}`, { id: job.id, ...fields });
    this.#blocked.warn(isCancelled ? "cancelled" : fields.reason, text, { id: job.id, ...fields });
  }
}
