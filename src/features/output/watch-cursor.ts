/** A watcher's place in a job's output. It names no job, so a cursor from a browser grants access to nothing. */

import { invalidOption } from "../../core/support/option-check.ts";
import type { Bytes } from "../../protocol/bytes.ts";

/** How much of an output a watcher has received. */
export interface Position {
  /** Empty before the job's first chunk. */
  readonly generation: Bytes;
  readonly length: number;
  /** An earlier watch ended here, so it had all the output. */
  readonly isLast?: boolean;
}

const CURSOR = /^([0-9a-z]{0,16})-(\d{1,15})(-end)?$/;

/** `isLast` marks the cursor of a watch's last event. */
export function formatCursor({ generation, length }: Position, isLast = false): string {
  return `${generation}-${length}${isLast ? "-end" : ""}`;
}

/** Throws `invalid_option` for anything but the cursor of an event. */
export function parseCursor(cursor: unknown): Position & { readonly isLast: boolean } {
  const match = typeof cursor === "string" ? CURSOR.exec(cursor) : null;
  if (match === null) throw invalidOption("after", "the cursor of an event from watch()", cursor);
  return { generation: match[1] ?? "", length: Number(match[2]), isLast: match[3] !== undefined };
}
