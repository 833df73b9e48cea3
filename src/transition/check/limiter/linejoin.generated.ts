/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.LINEJOIN`. Returns the error, or an empty string. */
export function checkLinejoin(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.LINEJOIN takes 2 keys";
  if (args.length < 7 || args.length > 8) return "ERR wrong number of arguments for 'EMQ.LINEJOIN' command";
  if (!s.int(args[1], 0, 9007199254740991)) return "ERR EMQ.LINEJOIN bad argument token";
  if (!s.int(args[4], 0, 100)) return "ERR EMQ.LINEJOIN bad argument level";
  if (!s.int(args[5], 1, 1000000000000)) return "ERR EMQ.LINEJOIN bad argument cost";
  if (!s.int(args[6], 0, 9007199254740991)) return "ERR EMQ.LINEJOIN bad argument latest";
  if (args.length > 7 && args[7] !== "aside" && args[7] !== "served") return "ERR EMQ.LINEJOIN bad argument mode";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}job:${args[0]}`)
    return "ERR EMQ.LINEJOIN keys do not match the wire-4 layout";
  return "";
}
