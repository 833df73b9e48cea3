/** A worker's log lines about blocked workflows. */

import type { Clock, Logger } from "../../../core/engine/ports.ts";
import { jobLabel } from "../../../core/support/mistake-log.ts";
import { ThrottledLog } from "../../../core/support/throttled-log.ts";
import type { TurnJob } from "../../command/turn-call.ts";
import type { BlockedState, Mismatch, TriesStopped } from "../../job/blocked-state.ts";

/** The warnings of one worker. */
export class WorkflowWarnings {
  readonly #logger: Logger;
  readonly #subject: string;
  readonly #blocked: ThrottledLog<Mismatch["reason"] | TriesStopped | "cancelled">;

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

  /** Warns of jobs that keep failing, at most once a minute, and as often for each reason why their tries stop. */
  failing(job: TurnJob, error: unknown, { reason, message, stopped }: BlockedState): void {
    this.#blocked.warn(stopped ?? reason, `${jobLabel(job)} is blocked. ${message}`, { id: job.id, reason, error });
  }
}
