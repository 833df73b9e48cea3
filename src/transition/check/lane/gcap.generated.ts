/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.GCAP`. Returns the error, or an empty string. */
export function checkGcap(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.GCAP takes 2 keys";
  if (args.length < 2 || args.length > 3) return "ERR wrong number of arguments for 'EMQ.GCAP' command";
  if (!s.name(args[0])) return "ERR EMQ.GCAP bad argument group";
  if (!s.int(args[1], 0, 2147483648)) return "ERR EMQ.GCAP bad argument cap";
  if (args.length > 2 && args[2] !== "exempt") return "ERR EMQ.GCAP bad argument exempt";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}gcap`) return "ERR EMQ.GCAP keys do not match the wire-4 layout";
  return "";
}
