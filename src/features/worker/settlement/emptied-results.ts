/** Warns once per class that a step's result lost data when it was stored. */

import type { Logger } from "../../../core/engine/ports.ts";
import { quote } from "../../../protocol/quote.ts";
import { firstClassIn } from "../../payload/emptied-classes.ts";

/** The most classes that one worker reports. */
const CLASSES_MAX = 1000;

/** The classes that one worker has reported. */
export class EmptiedResults {
  readonly #logger: Logger;
  readonly #reported = new Set<string>();
  readonly #checked = new Set<string>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Whether a handler's result needs a check. That costs a request, so each job name gets one per class. */
  needsCheck(jobName: string, result: unknown): boolean {
    const className = firstClassIn(result);
    const { size } = this.#checked;
    return className !== undefined && size < CLASSES_MAX && this.#checked.add(`${jobName}\0${className}`).size > size;
  }

  /** Without `step`, the result is that of a job which a step has called. */
  report(fields: { readonly id: string; readonly step?: string; readonly className: string }): void {
    const { id, step, className } = fields;
    if (this.#reported.has(className) || this.#reported.size >= CLASSES_MAX) return;
    this.#reported.add(className);
    const subject = step === undefined ? `The called job ${id}` : `Step ${quote(step)} of job ${id}`;
    this.#logger.warn(
      `${subject} returned an instance of ${quote(className)}, whose getters and internal data ` +
        "are not stored. Return a plain object with the values that you need.",
      fields,
    );
  }
}
