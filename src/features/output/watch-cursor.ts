/** A watcher's place in a job's output. It names no job, so a cursor from a browser grants access to nothing. */

import { invalidOption } from "../../core/support/option-check.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { CHECKED_OUTPUT_BYTES } from "../../protocol/shared-values.ts";

/** How much of an output a watcher has received. */
export interface Position {
  /** Empty before the job's first chunk. */
  readonly generation: Bytes;
  readonly length: number;
  /** The checksum of the last entry. After a failover, another run may have written a different one in its place. */
  readonly checksum?: number | undefined;
  /** An earlier watch ended here, so it had all the output. */
  readonly isLast?: boolean;
}

const CURSOR = /^([0-9a-z]{0,16})-(\d{1,15})(-end)?$/;

/** A cursor's number is the checksum times this, plus the length. */
const CHECKSUM_UNIT = 10_000_000;

/** Returns a number from 1 to 999,983. A trimmed entry keeps its checksum, so that a cursor at it stays valid. */
export function checksumOf(stored: Bytes): number {
  const entry = stored.startsWith("d") ? `o${stored.slice(1)}` : stored;
  let sum = 0;
  for (let at = Math.min(entry.length, CHECKED_OUTPUT_BYTES) - 1; at >= 0; at--)
    sum = (sum * 257 + entry.charCodeAt(at)) % 999_983;
  return sum + 1;
}

/** `isLast` marks the cursor of a watch's last event. */
export function formatCursor({ generation, length, checksum = 0 }: Position, isLast = false): string {
  return `${generation}-${checksum * CHECKSUM_UNIT + length}${isLast ? "-end" : ""}`;
}

/** Throws `invalid_option` for anything but the cursor of an event. */
export function parseCursor(cursor: unknown): Position & { readonly isLast: boolean } {
  const match = typeof cursor === "string" ? CURSOR.exec(cursor) : null;
  if (match === null) throw invalidOption("after", "the cursor of an event from watch()", cursor);
  const checksum = Math.floor(Number(match[2]) / CHECKSUM_UNIT) || undefined;
  return {
    generation: match[1] ?? "",
    length: Number(match[2]) % CHECKSUM_UNIT,
    checksum,
    isLast: match[3] !== undefined,
  };
}
