/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.TPRUNE`. Returns the error, or an empty string. */
export function checkTprune(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.TPRUNE takes 2 keys";
  if (args.length !== 1) return "ERR wrong number of arguments for 'EMQ.TPRUNE' command";
  if (!s.int(args[0], 1, 50)) return "ERR EMQ.TPRUNE bad argument run_length";
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}pending`) return "ERR EMQ.TPRUNE keys do not match the wire-4 layout";
  return "";
}
