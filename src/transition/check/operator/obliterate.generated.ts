/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.OBLITERATE`. Returns the error, or an empty string. */
export function checkObliterate(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.OBLITERATE takes 2 keys";
  if (args.length < 2 || args.length > 3) return "ERR wrong number of arguments for 'EMQ.OBLITERATE' command";
  if (args[0] !== "" && args[0] !== "force") return "ERR EMQ.OBLITERATE bad argument force";
  if (!s.int(args[1], 1, 1000)) return "ERR EMQ.OBLITERATE bad argument budget";
  if (args.length > 2 && args[2] !== "fail") return "ERR EMQ.OBLITERATE bad argument parents";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}meta`) return "ERR EMQ.OBLITERATE keys do not match the wire-4 layout";
  return "";
}
