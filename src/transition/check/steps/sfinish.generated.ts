/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { demandSnapshots } from "../../store/permissions.ts";

/** Validates the arguments and keys of `EMQ.SFINISH`. Returns the error, or an empty string. */
export function checkSfinish(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.SFINISH takes 2 keys";
  if (args.length < 6 || args.length > 11) return "ERR wrong number of arguments for 'EMQ.SFINISH' command";
  if (!s.int(args[1], 0, 9007199254740991)) return "ERR EMQ.SFINISH bad argument token";
  if (args[3] !== "" && !s.int(args[3], 0, 9007199254740991)) return "ERR EMQ.SFINISH bad argument keep_n";
  if (!s.int(args[4], 0, 9007199254740991)) return "ERR EMQ.SFINISH bad argument keep_ms";
  if (!s.int(args[5], 0, 9007199254740991)) return "ERR EMQ.SFINISH bad argument result_ms";
  if (args.length > 7 && !s.int(args[7], 0, 2147483648)) return "ERR EMQ.SFINISH bad argument max_attempts";
  if (args.length > 8 && !s.int(args[8], 0, 9007199254740991)) return "ERR EMQ.SFINISH bad argument delay_ms";
  if (args.length > 9 && !s.int(args[9], 1, 9007199254740991)) return "ERR EMQ.SFINISH bad argument history_n";
  if (args.length > 10 && !s.int(args[10], 0, 9007199254740991)) return "ERR EMQ.SFINISH bad argument history_ms";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}job:${args[0]}`)
    return "ERR EMQ.SFINISH keys do not match the wire-4 layout";
  demandSnapshots(s, base);
  return "";
}
