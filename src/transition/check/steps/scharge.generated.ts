/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.SCHARGE`. Returns the error, or an empty string. */
export function checkScharge(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.SCHARGE takes 2 keys";
  if (args.length !== 2) return "ERR wrong number of arguments for 'EMQ.SCHARGE' command";
  if (!s.int(args[1], 0, 9007199254740991)) return "ERR EMQ.SCHARGE bad argument token";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}job:${args[0]}`)
    return "ERR EMQ.SCHARGE keys do not match the wire-4 layout";
  return "";
}
