/**
 * Warns once per class that a stored value has lost its contents, as `FormData` does in JSON.
 *
 * Finding out takes a decoded copy, so only the first value that holds an instance of a class is compared with one.
 * Looking for such an instance takes one walk, without allocations.
 */

import type { Logger } from "../../core/engine/ports.ts";
import { quote } from "../../protocol/quote.ts";
import { emptiedClasses, OBJECTS_MAX } from "./emptied-classes.ts";

/** The most classes that are reported. */
const CLASSES_MAX = 1000;

/** How deep instances are looked for. A custom codec may accept cycles. */
const DEPTH_MAX = 32;

/** What a warning says about the place of the value. */
export interface ValuePlace {
  /** The start of a sentence that the value ends, such as `Job 7 returned`. */
  readonly subject: string;
  readonly fields?: Readonly<Record<string, unknown>>;
}

/** The classes that one queue, worker or other producer has checked. */
export class EmptiedValues {
  readonly #logger: Logger;
  readonly #checked = new WeakSet<object>();
  readonly #reported = new Set<string>();
  /** How many more objects the current walk may visit. */
  #objectsLeft = 0;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Whether `value` holds an instance of a class that no earlier value held. Never throws. */
  needsCheck(value: unknown): boolean {
    this.#objectsLeft = OBJECTS_MAX;
    try {
      return typeof value === "object" && value !== null && this.#noteClasses(value, 0);
    } catch {
      return false;
    }
  }

  /**
   * Compares `value` with the copy that `readBack` gives. The caller's write neither waits for this nor fails by it.
   */
  check(value: unknown, readBack: () => unknown, place: ValuePlace): void {
    const compare = async (): Promise<void> => {
      for (const className of emptiedClasses(value, await readBack())) this.report(className, place);
    };
    compare().catch(() => {});
  }

  report(className: string, { subject, fields }: ValuePlace): void {
    if (this.#reported.has(className) || this.#reported.size >= CLASSES_MAX) return;
    this.#reported.add(className);
    this.#logger.warn(
      `${subject} an instance of ${quote(className)}, whose getters and internal data are not stored. ` +
        "Copy the values that you need into a plain object or array.",
      { ...fields, className },
    );
  }

  /** Marks the classes in `object` as checked, and returns whether any was new. */
  #noteClasses(object: object, depth: number): boolean {
    if (depth > DEPTH_MAX || this.#objectsLeft-- <= 0 || "toJSON" in object) return false;
    const prototype = Reflect.getPrototypeOf(object);
    let hasNew = false;
    if (prototype !== Object.prototype && prototype !== Array.prototype && prototype !== null) {
      if (ArrayBuffer.isView(object)) return false;
      hasNew = !this.#checked.has(prototype);
      this.#checked.add(prototype);
    }
    if (Array.isArray(object)) {
      for (const item of object as unknown[]) {
        if (typeof item === "object" && item !== null && this.#noteClasses(item, depth + 1)) hasNew = true;
      }
      return hasNew;
    }
    for (const key in object) {
      if (!Object.hasOwn(object, key)) continue;
      const member = (object as Record<string, unknown>)[key];
      if (typeof member === "object" && member !== null && this.#noteClasses(member, depth + 1)) hasNew = true;
    }
    return hasNew;
  }
}
