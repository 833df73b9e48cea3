/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { demandSnapshots } from "../../store/permissions.ts";

/** Validates the arguments and keys of `EMQ.CANCEL`. Returns the error, or an empty string. */
export function checkCancel(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 3) return "ERR EMQ.CANCEL takes 3 keys";
  if (args.length < 2 || args.length > 4) return "ERR wrong number of arguments for 'EMQ.CANCEL' command";
  if (args.length > 2 && args[2] !== "fail" && args[2] !== "withdraw" && args[2] !== "fail_withdraw")
    return "ERR EMQ.CANCEL bad argument parents";
  if (args.length > 3 && args[3] !== "force" && args[3] !== "spare" && args[3] !== "requested")
    return "ERR EMQ.CANCEL bad argument force";
  const base = keys[2];
  if (!s.base(base) || keys[0] !== `${base}job:${args[0]}` || keys[1] !== `${base}active`)
    return "ERR EMQ.CANCEL keys do not match the wire-4 layout";
  demandSnapshots(s, base);
  return "";
}
