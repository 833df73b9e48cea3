/**
 * The entries of a job's output (docs/protocol/output.md), and their limits.
 *
 * Every chunk belongs to a part, which is the unit that a rerun discards: one step, or the handler's own code between
 * two outcomes of steps.
 */

import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { OWRITE_KEEP_MS_MAX } from "../../transition/spec-names.generated.ts";
import { publicName } from "../steps/reading.ts";

/** The maximum size of an encoded chunk. */
export const CHUNK_BYTES_MAX: number = 256 * 1024;

/** The most chunks of one job, and their encoded size. Discarded chunks count until they are trimmed. */
export const OUTPUT_CHUNKS_MAX = 100_000;
export const OUTPUT_BYTES_MAX: number = 16 * 1024 * 1024;

/** The most entries of one job, including trimmed ones. It must stay below the unit of a cursor's checksum. */
export const OUTPUT_ENTRIES_MAX = 1_000_000;

/** How long output stays after its job ends: ten minutes, unless set to between one second and 30 days. */
export const KEEP_OUTPUT_MS_DEFAULT = 600_000;
export const KEEP_OUTPUT_MS_MIN = 1000;
export const KEEP_OUTPUT_MS_MAX: number = OWRITE_KEEP_MS_MAX;

/**
 * `b`: the first chunk of a part. `o`: a further one. `r`: the reset of a part. `c`: the start of an empty output. `x`:
 * something of the part was left out. `d`: what is left of an `o` entry that was discarded and trimmed.
 */
export type EntryKind = "b" | "o" | "r" | "c" | "x" | "d";

/** The part of the `x` entry for a result that was too large to store. */
export const RESULT_PART = "result";

/** One element of the stored list. */
export interface OutputEntry {
  readonly kind: EntryKind;
  /** The size of the chunks up to and including this entry. */
  readonly totalBytes: number;
  readonly part: string;
  readonly chunk: Bytes;
}

export function formatEntry({ kind, totalBytes, part, chunk }: OutputEntry): Bytes {
  return `${kind}${totalBytes} ${bytesOf(part)}\0${chunk}`;
}

export function parseOutputEntry(stored: Bytes): OutputEntry {
  const space = stored.indexOf(" ");
  const end = stored.indexOf("\0", space);
  return {
    kind: stored.charAt(0) as EntryKind,
    totalBytes: Number(stored.slice(1, space)),
    part: textOf(stored.slice(space + 1, end)),
    chunk: stored.slice(end + 1),
  };
}

/** The part of a step, by its name in the journal. */
export function stepPart(name: string): string {
  return `s:${name}`;
}

/** The part of the handler's own code that follows the outcome with this `order`; 0 before the first. */
export function handlerPart(order: number): string {
  return `h:${order}`;
}

/** The name of a part's step, or `undefined` for the handler's own code. An undo has the name of its step. */
export function stepOfPart(part: string): string | undefined {
  return part.startsWith("s:") ? publicName(part.slice(2)) : undefined;
}
