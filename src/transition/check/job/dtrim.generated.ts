/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.DTRIM`. Returns the error, or an empty string. */
export function checkDtrim(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.DTRIM takes 2 keys";
  if (args.length < 1 || args.length > 3) return "ERR wrong number of arguments for 'EMQ.DTRIM' command";
  if (args[0] !== "spare" && args[0] !== "trim" && args[0] !== "report") return "ERR EMQ.DTRIM bad argument mode";
  if (args.length > 1 && !s.int(args[1], 0, 9007199254740991)) return "ERR EMQ.DTRIM bad argument count";
  if (args.length > 2 && !s.int(args[2], 0, 9007199254740991)) return "ERR EMQ.DTRIM bad argument age_ms";
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}dead`) return "ERR EMQ.DTRIM keys do not match the wire-4 layout";
  return "";
}
