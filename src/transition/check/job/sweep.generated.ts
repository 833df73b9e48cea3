/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { demandSnapshots } from "../../store/permissions.ts";

/** Validates the arguments and keys of `EMQ.SWEEP`. Returns the error, or an empty string. */
export function checkSweep(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 4) return "ERR EMQ.SWEEP takes 4 keys";
  if (args.length < 2 || args.length > 11) return "ERR wrong number of arguments for 'EMQ.SWEEP' command";
  if (!s.int(args[0], 0, 2147483648)) return "ERR EMQ.SWEEP bad argument max_stalled";
  if (!s.int(args[1], 0, 1000)) return "ERR EMQ.SWEEP bad argument limit";
  if (args.length > 2 && !s.int(args[2], 0, 9007199254740991)) return "ERR EMQ.SWEEP bad argument dead_n";
  if (args.length > 3 && !s.int(args[3], 0, 9007199254740991)) return "ERR EMQ.SWEEP bad argument dead_ms";
  if (args.length > 4 && !s.int(args[4], 0, 9007199254740991)) return "ERR EMQ.SWEEP bad argument result_ms";
  if (args.length > 5 && !s.int(args[5], 0, 2147483648)) return "ERR EMQ.SWEEP bad argument horizon_ms";
  if (args.length > 6 && args[6] !== "upkeep") return "ERR EMQ.SWEEP bad argument report";
  if (args.length > 7 && args[7] !== "deadlines") return "ERR EMQ.SWEEP bad argument watch";
  if (args.length > 8 && args[8] !== "deaths") return "ERR EMQ.SWEEP bad argument describe";
  if (args.length > 9 && args[9] !== "tags") return "ERR EMQ.SWEEP bad argument index";
  if (args.length > 10 && args[10] !== "marked" && args[10] !== "unmarked") return "ERR EMQ.SWEEP bad argument ages";
  const base = keys[3];
  if (!s.base(base) || keys[0] !== `${base}active` || keys[1] !== `${base}pending` || keys[2] !== `${base}dead`)
    return "ERR EMQ.SWEEP keys do not match the wire-4 layout";
  demandSnapshots(s, base);
  return "";
}
