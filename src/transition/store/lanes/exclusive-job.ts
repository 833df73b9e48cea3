/** Recognises `singleton` and `stately` jobs by their stored options. */

import type { Bytes } from "../../../protocol/bytes.ts";
import { EXCLUSIVE_MARK } from "../../../protocol/shared-values.ts";

/** Whether options belong to a job that keeps its lane until it is finished. */
export function isExclusive(opts: Bytes | false): boolean {
  return opts !== false && opts.indexOf(EXCLUSIVE_MARK) >= 0;
}
