/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.GDEFAULTS`. Returns the error, or an empty string. */
export function checkGdefaults(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.GDEFAULTS takes 2 keys";
  if (args.length < 9 || args.length > 12) return "ERR wrong number of arguments for 'EMQ.GDEFAULTS' command";
  if (args[0] !== "" && !s.int(args[0], 0, 2147483648)) return "ERR EMQ.GDEFAULTS bad argument concurrency";
  if (args[1] !== "" && !s.int(args[1], 0, 1)) return "ERR EMQ.GDEFAULTS bad argument ordered";
  if (args[2] !== "" && !s.int(args[2], 0, 1048576)) return "ERR EMQ.GDEFAULTS bad argument max";
  if (!s.int(args[3], 1, 2147483648)) return "ERR EMQ.GDEFAULTS bad argument duration";
  if (args[4] !== "window" && args[4] !== "sliding" && args[4] !== "bucket")
    return "ERR EMQ.GDEFAULTS bad argument way";
  if (!s.int(args[5], 0, 1048576)) return "ERR EMQ.GDEFAULTS bad argument burst";
  if (args[6] !== "" && !s.int(args[6], 0, 2147483648)) return "ERR EMQ.GDEFAULTS bad argument lane_max_waiting";
  if (args[7] !== "" && !s.int(args[7], 0, 2147483648)) return "ERR EMQ.GDEFAULTS bad argument max_waiting";
  if (args[8] !== "same" && args[8] !== "jobs" && args[8] !== "slots") return "ERR EMQ.GDEFAULTS bad argument fairness";
  if (args.length > 9 && args[9] !== "hold" && args[9] !== "continue" && args[9] !== "same")
    return "ERR EMQ.GDEFAULTS bad argument on_dead";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}meta`) return "ERR EMQ.GDEFAULTS keys do not match the wire-4 layout";
  return "";
}
