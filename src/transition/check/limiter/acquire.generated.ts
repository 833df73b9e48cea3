/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badRates } from "../../logic/limiter/rate-syntax.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.ACQUIRE`. Returns the error, or an empty string. */
export function checkAcquire(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 4) return "ERR EMQ.ACQUIRE takes 4 keys";
  if (args.length < 5) return "ERR wrong number of arguments for 'EMQ.ACQUIRE' command";
  if (!s.name(args[0])) return "ERR EMQ.ACQUIRE bad argument permit";
  if (args[1] !== "" && !s.name(args[1])) return "ERR EMQ.ACQUIRE bad argument job";
  if (!s.int(args[2], 0, 100000)) return "ERR EMQ.ACQUIRE bad argument concurrency";
  if (!s.int(args[3], 1, 2147483648)) return "ERR EMQ.ACQUIRE bad argument lease_ms";
  if (!s.int(args[4], 0, 60000)) return "ERR EMQ.ACQUIRE bad argument wait_ms";
  if (args.length > 37) return "ERR EMQ.ACQUIRE bad argument rate";
  const bad = badRates(s, args, 5);
  if (bad !== "") return `ERR EMQ.ACQUIRE bad argument ${bad}`;
  const base = keys[0].slice(0, -7);
  if (
    !s.base(base) ||
    keys[0] !== `${base}permits` ||
    keys[1] !== `${base}permits:waiting` ||
    keys[2] !== `${base}permits:deferred` ||
    keys[3] !== `${base}permits:usage`
  )
    return "ERR EMQ.ACQUIRE keys do not match the wire-4 layout";
  return "";
}
