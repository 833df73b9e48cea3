/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.LINENEXT`. Returns the error, or an empty string. */
export function checkLinenext(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.LINENEXT takes 2 keys";
  if (args.length < 5 || args.length > 6) return "ERR wrong number of arguments for 'EMQ.LINENEXT' command";
  if (!s.int(args[1], 0, 16)) return "ERR EMQ.LINENEXT bad argument count";
  if (!s.int(args[2], 0, 9007199254740991)) return "ERR EMQ.LINENEXT bad argument units";
  if (!s.int(args[3], 1, 9007199254740991)) return "ERR EMQ.LINENEXT bad argument batch";
  if (!s.int(args[4], 0, 2147483648)) return "ERR EMQ.LINENEXT bad argument check_ms";
  if (args.length > 5 && args[5] !== "" && !s.name(args[5])) return "ERR EMQ.LINENEXT bad argument lane";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}limited`) return "ERR EMQ.LINENEXT keys do not match the wire-4 layout";
  return "";
}
