/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.GREVIEW`. Returns the error, or an empty string. */
export function checkGreview(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.GREVIEW takes 2 keys";
  if (args.length < 2 || args.length > 3) return "ERR wrong number of arguments for 'EMQ.GREVIEW' command";
  if (args[0] !== "limits" && args[0] !== "rates" && args[0] !== "backoff" && args[0] !== "holds")
    return "ERR EMQ.GREVIEW bad argument part";
  if (!s.int(args[1], 0, 9007199254740991)) return "ERR EMQ.GREVIEW bad argument cursor";
  if (args.length > 2 && !s.name(args[2])) return "ERR EMQ.GREVIEW bad argument group";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}ring`) return "ERR EMQ.GREVIEW keys do not match the wire-4 layout";
  return "";
}
