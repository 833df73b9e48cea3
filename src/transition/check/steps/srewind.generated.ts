/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.SREWIND`. Returns the error, or an empty string. */
export function checkSrewind(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.SREWIND takes 2 keys";
  if (args.length < 3 || args.length > 4) return "ERR wrong number of arguments for 'EMQ.SREWIND' command";
  if (args[1] !== "dead" && args[1] !== "completed" && args[1] !== "blocked")
    return "ERR EMQ.SREWIND bad argument state";
  if (args[2] !== "" && !s.name(args[2])) return "ERR EMQ.SREWIND bad argument step";
  if (args.length > 3 && args[3] !== "clean_up") return "ERR EMQ.SREWIND bad argument only";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}job:${args[0]}`)
    return "ERR EMQ.SREWIND keys do not match the wire-4 layout";
  return "";
}
