/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.LINEDUE`. Returns the error, or an empty string. */
export function checkLinedue(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.LINEDUE takes 2 keys";
  if (args.length !== 1) return "ERR wrong number of arguments for 'EMQ.LINEDUE' command";
  if (!s.int(args[0], 0, 2147483648)) return "ERR EMQ.LINEDUE bad argument overdue_ms";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}limited`) return "ERR EMQ.LINEDUE keys do not match the wire-4 layout";
  return "";
}
