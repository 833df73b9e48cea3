/** Recognises `singleton` and `stately` jobs by their stored options. */

import type { Bytes } from "../../../protocol/bytes.ts";

const MARK = '"exclusive":1';

/** Whether options belong to a job that keeps its lane until it is finished. */
export function isExclusive(opts: Bytes | false): boolean {
  return opts !== false && opts.indexOf(MARK) >= 0;
}
