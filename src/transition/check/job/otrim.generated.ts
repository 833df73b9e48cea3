/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.OTRIM`. Returns the error, or an empty string. */
export function checkOtrim(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.OTRIM takes 2 keys";
  if (args.length !== 4) return "ERR wrong number of arguments for 'EMQ.OTRIM' command";
  if (!s.int(args[1], 0, 9007199254740991)) return "ERR EMQ.OTRIM bad argument token";
  if (!s.int(args[3], 0, 9999999)) return "ERR EMQ.OTRIM bad argument place";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}job:${args[0]}`) return "ERR EMQ.OTRIM keys do not match the wire-4 layout";
  return "";
}
