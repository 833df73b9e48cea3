/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.PASTDROP`. Returns the error, or an empty string. */
export function checkPastdrop(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.PASTDROP takes 2 keys";
  if (args.length !== 2) return "ERR wrong number of arguments for 'EMQ.PASTDROP' command";
  if (!s.int(args[0], 1, 250)) return "ERR EMQ.PASTDROP bad argument count";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}past:state`) return "ERR EMQ.PASTDROP keys do not match the wire-4 layout";
  return "";
}
