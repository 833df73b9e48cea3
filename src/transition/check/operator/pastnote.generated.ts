/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.PASTNOTE`. Returns the error, or an empty string. */
export function checkPastnote(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.PASTNOTE takes 2 keys";
  if (args.length < 2 || args.length > 3) return "ERR wrong number of arguments for 'EMQ.PASTNOTE' command";
  if (args[0] !== "leader" && args[0] !== "link" && args[0] !== "new_link" && args[0] !== "saved" && args[0] !== "gap")
    return "ERR EMQ.PASTNOTE bad argument note";
  if (args.length > 2 && !s.int(args[2], 0, 4000000000000)) return "ERR EMQ.PASTNOTE bad argument ms";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}past:state`) return "ERR EMQ.PASTNOTE keys do not match the wire-4 layout";
  return "";
}
