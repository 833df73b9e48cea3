/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.HALT`. Returns the error, or an empty string. */
export function checkHalt(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.HALT takes 2 keys";
  if (args.length !== 4) return "ERR wrong number of arguments for 'EMQ.HALT' command";
  if (!s.name(args[0])) return "ERR EMQ.HALT bad argument holder";
  if (args[1] !== "" && !s.name(args[1])) return "ERR EMQ.HALT bad argument group";
  if (args[2] !== "" && !s.name(args[2])) return "ERR EMQ.HALT bad argument tag";
  if (args[3] !== "on" && args[3] !== "off") return "ERR EMQ.HALT bad argument halted";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}halts`) return "ERR EMQ.HALT keys do not match the wire-4 layout";
  return "";
}
