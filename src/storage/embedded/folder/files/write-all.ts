/**
 * Writes a complete byte range, continuing after partial writes.
 */

import type { OpenFile } from "./file-layer.ts";

/** A failed write, with the number of bytes written before the failure. */
export class ShortWrite extends Error {
  readonly written: number;

  constructor(written: number, cause: unknown) {
    super("Incomplete file write", { cause });
    this.written = written;
  }
}

/** @throws ShortWrite with the system error as its cause. */
export function writeAll(
  file: OpenFile,
  bytes: Uint8Array,
  { from, to, at }: { readonly from: number; readonly to: number; readonly at: number },
): void {
  let written = 0;
  while (from + written < to) {
    try {
      const count = file.write(bytes, { from: from + written, to, at: at + written });
      if (count <= 0) throw new Error("No bytes were written");
      written += count;
    } catch (error) {
      throw new ShortWrite(written, error);
    }
  }
}
