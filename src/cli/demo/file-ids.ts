/**
 * Deterministic job IDs for files: 41 bits of change time in ms, then 22 bits of path hash.
 *
 * Processes scanning the same folder enqueue each file once, and jobs run in change order. We use the inode's ctime
 * because npm sets every mtime to the same date in 1985.
 *
 * A thousand files in one millisecond have about a 10% chance of a collision. The later file takes the next free value.
 * The scan is sorted, so all processes agree.
 */

import { createHash } from "node:crypto";
import { encodeId, NODE_BITS, SEQUENCE_BITS } from "../../protocol/id.ts";
import { ID_EPOCH_MS } from "../../protocol/shared-values.ts";

const PATH_BITS = BigInt(NODE_BITS + SEQUENCE_BITS);

/** Hash bits used as the timestamp for files older than the ID epoch. */
const SPREAD_BITS = 31;

/** The largest 41-bit timestamp, in ms since the ID epoch. */
const TIMESTAMP_MAX = 2 ** 41 - 1;

/** Generates the IDs for one scan. */
export class FileIds {
  /** Bounded by the scan's file limit. */
  readonly #taken = new Set<bigint>();

  /** Generates a file's ID. `changedAtMs` is its inode change time in Unix ms; fractions are dropped. */
  idOf(path: string, changedAtMs: number): string {
    const hash = createHash("sha256").update(path).digest().readBigUInt64BE();
    const pathPart = BigInt.asUintN(Number(PATH_BITS), hash);
    let value = (instantOf(changedAtMs, hash) << PATH_BITS) | pathPart;
    while (this.#taken.has(value)) value = BigInt.asUintN(63, value + 1n);
    this.#taken.add(value);
    return encodeId("JOB", value);
  }
}

/**
 * Returns the timestamp bits. An out-of-range time is replaced by a path hash within the epoch's first 25 days, so old
 * files do not all collide at 0.
 */
function instantOf(changedAtMs: number, hash: bigint): bigint {
  const ms = Math.floor(changedAtMs) - ID_EPOCH_MS;
  return ms >= 0 && ms <= TIMESTAMP_MAX ? BigInt(ms) : hash >> BigInt(64 - SPREAD_BITS);
}
