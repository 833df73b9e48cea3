/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badRates } from "../../logic/limiter/rate-syntax.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.PSTATUS`. Returns the error, or an empty string. */
export function checkPstatus(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 3) return "ERR EMQ.PSTATUS takes 3 keys";
  if (args.length > 32) return "ERR EMQ.PSTATUS bad argument rate";
  const bad = badRates(s, args, 0);
  if (bad !== "") return `ERR EMQ.PSTATUS bad argument ${bad}`;
  const base = keys[0].slice(0, -7);
  if (
    !s.base(base) ||
    keys[0] !== `${base}permits` ||
    keys[1] !== `${base}permits:waiting` ||
    keys[2] !== `${base}permits:usage`
  )
    return "ERR EMQ.PSTATUS keys do not match the wire-4 layout";
  return "";
}
