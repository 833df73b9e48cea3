/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.PASTRESTORE`. Returns the error, or an empty string. */
export function checkPastrestore(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.PASTRESTORE takes 2 keys";
  if (args.length !== 6) return "ERR wrong number of arguments for 'EMQ.PASTRESTORE' command";
  if (args[1] !== "restore" && args[1] !== "copy" && args[1] !== "release")
    return "ERR EMQ.PASTRESTORE bad argument action";
  if (!s.int(args[2], 0, 9007199254740991)) return "ERR EMQ.PASTRESTORE bad argument time";
  if (!s.int(args[3], 0, 9007199254740991)) return "ERR EMQ.PASTRESTORE bad argument sequence";
  if (!s.int(args[4], 0, 9007199254740991)) return "ERR EMQ.PASTRESTORE bad argument stage";
  if (!s.int(args[5], 0, 9007199254740991)) return "ERR EMQ.PASTRESTORE bad argument items";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}job:${args[0]}`)
    return "ERR EMQ.PASTRESTORE keys do not match the wire-4 layout";
  return "";
}
