/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.PASTPOLICY`. Returns the error, or an empty string. */
export function checkPastpolicy(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.PASTPOLICY takes 2 keys";
  if (args.length !== 4) return "ERR wrong number of arguments for 'EMQ.PASTPOLICY' command";
  if (args[0] !== "always" && args[0] !== "if_absent") return "ERR EMQ.PASTPOLICY bad argument when";
  if (!s.int(args[1], 0, 9007199254740991)) return "ERR EMQ.PASTPOLICY bad argument bound";
  if (args[2] !== "0" && args[2] !== "1") return "ERR EMQ.PASTPOLICY bad argument required";
  if (!s.int(args[3], 0, 9007199254740991)) return "ERR EMQ.PASTPOLICY bad argument age_ms";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}past:state`) return "ERR EMQ.PASTPOLICY keys do not match the wire-4 layout";
  return "";
}
