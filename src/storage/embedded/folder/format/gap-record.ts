/**
 * The record of the values that a spare snapshot lacks, from which a repair can read them again.
 *
 *     gap   u64 offset in the spare, text name of the old file, u64 offset there, u32 length, u32 CRC
 */

import type { ByteReader } from "./byte-reader.ts";
import type { ByteWriter } from "./byte-writer.ts";

/** A value that has the marker of a lost value in its place. */
export interface Gap {
  /** The marker's offset in the spare. */
  readonly at: number;
  /** Where the value itself is. */
  readonly file: string;
  readonly offset: number;
  readonly length: number;
  /** Its CRC-32, as a signed number. */
  readonly sum: number;
}

export function writeGap(writer: ByteWriter, { at, file, offset, length, sum }: Gap): void {
  writer.u64(at);
  writer.text(file);
  writer.u64(offset);
  writer.u32(length);
  writer.u32(sum);
}

export function readGap(reader: ByteReader): Gap {
  return { at: reader.u64(), file: reader.text(), offset: reader.u64(), length: reader.u32(), sum: reader.u32() | 0 };
}
