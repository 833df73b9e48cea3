/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.RELEASE`. Returns the error, or an empty string. */
export function checkRelease(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 4) return "ERR EMQ.RELEASE takes 4 keys";
  if (args.length < 1 || args.length > 3) return "ERR wrong number of arguments for 'EMQ.RELEASE' command";
  if (args.length > 1 && args[1] !== "keep") return "ERR EMQ.RELEASE bad argument turn";
  if (args.length > 2 && !s.int(args[2], 0, 9007199254740991)) return "ERR EMQ.RELEASE bad argument token";
  const base = keys[3];
  if (
    !s.base(base) ||
    keys[0] !== `${base}job:${args[0]}` ||
    keys[1] !== `${base}schedule` ||
    keys[2] !== `${base}pending`
  )
    return "ERR EMQ.RELEASE keys do not match the wire-4 layout";
  return "";
}
