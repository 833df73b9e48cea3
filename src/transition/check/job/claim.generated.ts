/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { demandSnapshots } from "../../store/permissions.ts";

/** Validates the arguments and keys of `EMQ.CLAIM`. Returns the error, or an empty string. */
export function checkClaim(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 3) return "ERR EMQ.CLAIM takes 3 keys";
  if (args.length !== 1) return "ERR wrong number of arguments for 'EMQ.CLAIM' command";
  if (!s.int(args[0], 1, 2147483648)) return "ERR EMQ.CLAIM bad argument lease_ms";
  const base = keys[2];
  if (!s.base(base) || keys[0] !== `${base}pending` || keys[1] !== `${base}active`)
    return "ERR EMQ.CLAIM keys do not match the wire-4 layout";
  demandSnapshots(s, base);
  return "";
}
