/** A worker's log lines about workflows that do not match their code, or likely contain a mistake. */

import type { Clock, Logger } from "../../../core/engine/ports.ts";
import { NAME_DEFAULT } from "../../../core/support/defaults.ts";
import { ThrottledLog } from "../../../core/support/throttled-log.ts";
import { quote } from "../../../protocol/quote.ts";
import type { TurnJob } from "../../command/turn-call.ts";
import type { Mismatch } from "../../job/blocked-state.ts";
import { isWarningCode } from "../../steps/warning-codes.ts";
import type { WorkerSettings } from "../worker-options.ts";

/** How many pairs of a job name and a topic are reported. */
const WARNINGS_MAX = 1000;

/** The warnings of one worker. */
export class WorkflowWarnings {
  readonly #logger: Logger;
  readonly #subject: string;
  readonly #silenced: readonly string[];
  readonly #blocked: ThrottledLog<Mismatch["reason"] | "cancelled">;
  readonly #given = new Set<string>();

  constructor(clock: Clock, { logger, silencedWarnings }: WorkerSettings, subject: string) {
    this.#silenced = silencedWarnings;
    this.#logger = logger;
    this.#subject = subject;
    this.#blocked = new ThrottledLog(clock, logger, subject);
  }

  /** Warns at most once a minute for each reason and for cancelled jobs, and logs every try at the debug level. */
  blocked(job: TurnJob, { message, ...fields }: Mismatch, isCancelled: boolean): void {
    const text = `${labelOf(job)} is blocked. ${message}`;
    this.#logger.debug(`${this.#subject}: ${text}`, { id: job.id, ...fields });
    this.#blocked.warn(isCancelled ? "cancelled" : fields.reason, text, { id: job.id, ...fields });
  }

  /** Logs once for each job name and topic. A topic that is a warning code can be silenced. */
  once(job: TurnJob, topic: string, problem: string): void {
    const key = `${topic} ${job.name}`;
    if (this.#given.has(key) || this.#given.size >= WARNINGS_MAX || this.#silenced.includes(topic)) return;
    this.#given.add(key);
    const text = `${this.#subject}: ${labelOf(job)} ${problem}`;
    if (!isWarningCode(topic)) this.#logger.warn(text, { id: job.id });
    else
      this.#logger.warn(`${text} If this is intended, add "${topic}" to silenceWarnings.`, { id: job.id, code: topic });
  }
}

function labelOf({ id, name }: TurnJob): string {
  return `job ${id} (${quote(name || NAME_DEFAULT)})`;
}
