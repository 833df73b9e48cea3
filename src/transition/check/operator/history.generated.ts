/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.HISTORY`. Returns the error, or an empty string. */
export function checkHistory(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.HISTORY takes 2 keys";
  if (args.length < 1) return "ERR wrong number of arguments for 'EMQ.HISTORY' command";
  if (
    args[0] !== "saved" &&
    args[0] !== "lead" &&
    args[0] !== "bound" &&
    args[0] !== "note" &&
    args[0] !== "copy" &&
    args[0] !== "restore" &&
    args[0] !== "release"
  )
    return "ERR EMQ.HISTORY bad argument action";
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}pending`) return "ERR EMQ.HISTORY keys do not match the wire-4 layout";
  return "";
}
