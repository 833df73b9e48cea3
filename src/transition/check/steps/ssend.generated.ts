/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.SSEND`. Returns the error, or an empty string. */
export function checkSsend(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.SSEND takes 2 keys";
  if (args.length < 4 || args.length > 8) return "ERR wrong number of arguments for 'EMQ.SSEND' command";
  if (!s.name(args[1])) return "ERR EMQ.SSEND bad argument name";
  if (args[3] !== "" && !s.name(args[3])) return "ERR EMQ.SSEND bad argument key";
  if (
    args.length > 4 &&
    args[4] !== "any" &&
    args[4] !== "keep" &&
    args[4] !== "any_passive" &&
    args[4] !== "keep_passive"
  )
    return "ERR EMQ.SSEND bad argument resume";
  if (args.length > 5 && !s.name(args[5])) return "ERR EMQ.SSEND bad argument receipt";
  if (args.length > 6 && !s.int(args[6], 1, 9007199254740991)) return "ERR EMQ.SSEND bad argument receipt_ms";
  if (args.length > 7 && !s.name(args[7])) return "ERR EMQ.SSEND bad argument alias";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}job:${args[0]}`) return "ERR EMQ.SSEND keys do not match the wire-4 layout";
  return "";
}
