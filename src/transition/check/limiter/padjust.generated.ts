/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badRates } from "../../logic/limiter/rate-syntax.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.PADJUST`. Returns the error, or an empty string. */
export function checkPadjust(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 3) return "ERR EMQ.PADJUST takes 3 keys";
  if (args.length < 3) return "ERR wrong number of arguments for 'EMQ.PADJUST' command";
  if (args[0] !== "" && !s.int(args[0], 0, 31622400000)) return "ERR EMQ.PADJUST bad argument pause_ms";
  if (!s.int(args[1], 0, 1000000000000)) return "ERR EMQ.PADJUST bad argument refund";
  if (!s.int(args[2], 0, 9007199254740991)) return "ERR EMQ.PADJUST bad argument charged_at";
  if (args.length > 35) return "ERR EMQ.PADJUST bad argument rate";
  const bad = badRates(s, args, 3);
  if (bad !== "") return `ERR EMQ.PADJUST bad argument ${bad}`;
  const base = keys[0].slice(0, -7);
  if (
    !s.base(base) ||
    keys[0] !== `${base}permits` ||
    keys[1] !== `${base}permits:waiting` ||
    keys[2] !== `${base}permits:usage`
  )
    return "ERR EMQ.PADJUST keys do not match the wire-4 layout";
  return "";
}
