/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.LANEJOBS`. Returns the error, or an empty string. */
export function checkLanejobs(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.LANEJOBS takes 2 keys";
  if (args.length < 2) return "ERR wrong number of arguments for 'EMQ.LANEJOBS' command";
  if (args[0] !== "" && !s.name(args[0])) return "ERR EMQ.LANEJOBS bad argument group";
  if (!s.int(args[1], 1, 10000)) return "ERR EMQ.LANEJOBS bad argument most";
  for (let i = 2; i < args.length; i += 1) {
    if (
      args[i] !== "pending" &&
      args[i] !== "scheduled" &&
      args[i] !== "awaiting_children" &&
      args[i] !== "active" &&
      args[i] !== "dead" &&
      args[i] !== "completed"
    )
      return "ERR EMQ.LANEJOBS bad argument state";
  }
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}active`) return "ERR EMQ.LANEJOBS keys do not match the wire-4 layout";
  return "";
}
