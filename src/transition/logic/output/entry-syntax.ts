/**
 * The syntax of the writes in `OWRITE`: a job's ID, its fencing token, a generation, a length and an entry.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { NUMBER_MAX } from "../../bound.ts";
import type { Server } from "../../server.ts";

/** The arguments of one write, and their positions. */
export const WRITE_WIDTH = 5;
export const WRITE_TOKEN = 1;
export const WRITE_GENERATION = 2;
export const WRITE_LENGTH = 3;
export const WRITE_ENTRY = 4;

/** Maximum writes per call. */
const WRITES_MAX = 500;

/** The name of the first invalid argument from `from` on, or an empty string. */
export function badEntries(s: Server, args: Bytes[], from: number): Bytes {
  const stop = args.length;
  if (stop - from > WRITES_MAX * WRITE_WIDTH) return "entries";
  for (let at = from; at < stop; at += WRITE_WIDTH) {
    if (at + WRITE_WIDTH > stop || !s.int(args[at + WRITE_LENGTH], 1, NUMBER_MAX)) return "entries";
  }
  return "";
}
