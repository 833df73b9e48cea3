/** Validates the trailing rate limits of `ACQUIRE`. */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { RATE_MAX, RATE_MS_MAX } from "../../store/limits/rate-arithmetic.ts";

/** Arguments per rate limit: max, duration, way and burst. */
export const RATE_WIDTH = 4;

/** Returns `rate` if the arguments from position `from` on are not whole rate limits, otherwise an empty string. */
export function badRates(s: Server, args: Bytes[], from: number): Bytes {
  const stop = args.length;
  for (let at = from; at < stop; at += RATE_WIDTH) {
    if (at + RATE_WIDTH > stop) return "rate";
    const way = args[at + 2];
    if (way !== "window" && way !== "sliding" && way !== "bucket") return "rate";
    if (!s.int(args[at], 1, RATE_MAX) || !s.int(args[at + 1], 1, RATE_MS_MAX)) return "rate";
    if (!s.int(args[at + 3], 0, RATE_MAX)) return "rate";
  }
  return "";
}
