/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.PAST`. Returns the error, or an empty string. */
export function checkPast(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.PAST takes 2 keys";
  if (args.length < 1) return "ERR wrong number of arguments for 'EMQ.PAST' command";
  if (args[0] !== "status" && args[0] !== "after" && args[0] !== "before" && args[0] !== "find")
    return "ERR EMQ.PAST bad argument what";
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}pending`) return "ERR EMQ.PAST keys do not match the wire-4 layout";
  return "";
}
