/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.SASKED`. Returns the error, or an empty string. */
export function checkSasked(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.SASKED takes 2 keys";
  if (args.length !== 2) return "ERR wrong number of arguments for 'EMQ.SASKED' command";
  if (!s.name(args[0])) return "ERR EMQ.SASKED bad argument receipt";
  if (!s.int(args[1], 0, 2147483648)) return "ERR EMQ.SASKED bad argument wait_ms";
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}pending`) return "ERR EMQ.SASKED keys do not match the wire-4 layout";
  return "";
}
