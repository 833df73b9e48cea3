/** Warns once per class that a step's result lost data when it was stored. */

import type { Logger } from "../../../core/engine/ports.ts";
import { quote } from "../../../protocol/quote.ts";

/** The most classes that one worker reports. */
const CLASSES_MAX = 1000;

/** The classes that one worker has reported. */
export class EmptiedResults {
  readonly #logger: Logger;
  readonly #reported = new Set<string>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  report(fields: { readonly id: string; readonly step: string; readonly className: string }): void {
    const { id, step, className } = fields;
    if (this.#reported.has(className) || this.#reported.size >= CLASSES_MAX) return;
    this.#reported.add(className);
    this.#logger.warn(
      `Step ${quote(step)} of job ${id} returned an instance of ${quote(className)}, whose getters and internal data ` +
        "are not stored. Return a plain object with the values that you need.",
      fields,
    );
  }
}
