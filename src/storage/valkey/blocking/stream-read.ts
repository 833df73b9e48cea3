/**
 * Finds the blocking option and the key positions in `XREAD` and `XREADGROUP` arguments.
 */

import type { Bytes } from "../../../protocol/bytes.ts";

/** Stream read commands, in lowercase. Their keys follow `STREAMS`. */
export const STREAM_READS: ReadonlySet<string> = new Set(["xread", "xreadgroup"]);

/** The parsed arguments of a stream read. */
export interface StreamRead {
  /** Whether it has the `BLOCK` option. */
  readonly blocks: boolean;
  /** The index of the first key, if any. */
  readonly keysAt: number | undefined;
}

/** Parses the options that precede the keys. Group and consumer names may look like keywords. */
export function streamReadOf(args: readonly Bytes[]): StreamRead {
  let blocks = false;
  for (let at = 0; at < args.length; at++) {
    const word = args[at]?.toUpperCase();
    if (word === "STREAMS") return { blocks, keysAt: at + 1 };
    if (word === "BLOCK") blocks = true;
    if (word === "GROUP") at += 2;
    else if (word === "COUNT" || word === "BLOCK") at += 1;
  }
  return { blocks, keysAt: undefined };
}
