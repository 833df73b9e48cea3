/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badRates } from "../../logic/limiter/rate-syntax.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.PTAKE`. Returns the error, or an empty string. */
export function checkPtake(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 4) return "ERR EMQ.PTAKE takes 4 keys";
  if (args.length < 10) return "ERR wrong number of arguments for 'EMQ.PTAKE' command";
  if (!s.name(args[0])) return "ERR EMQ.PTAKE bad argument permit";
  if (args[2] !== "" && !s.name(args[2])) return "ERR EMQ.PTAKE bad argument lane";
  if (args[3] !== "new" && args[3] !== "offered" && args[3] !== "started") return "ERR EMQ.PTAKE bad argument rank";
  if (args[4] !== "0" && args[4] !== "1") return "ERR EMQ.PTAKE bad argument offer";
  if (!s.int(args[5], 1, 1000000000000)) return "ERR EMQ.PTAKE bad argument cost";
  if (!s.int(args[6], 0, 100000)) return "ERR EMQ.PTAKE bad argument concurrency";
  if (!s.int(args[7], 1, 2147483648)) return "ERR EMQ.PTAKE bad argument lease_ms";
  if (!s.int(args[8], 0, 2147483648)) return "ERR EMQ.PTAKE bad argument wait_ms";
  if (args[9] !== "bounded" && args[9] !== "patient") return "ERR EMQ.PTAKE bad argument patience";
  if (args.length > 42) return "ERR EMQ.PTAKE bad argument rate";
  const bad = badRates(s, args, 10);
  if (bad !== "") return `ERR EMQ.PTAKE bad argument ${bad}`;
  const base = keys[0].slice(0, -7);
  if (
    !s.base(base) ||
    keys[0] !== `${base}permits` ||
    keys[1] !== `${base}permits:waiting` ||
    keys[2] !== `${base}permits:usage` ||
    keys[3] !== `${base}permits:lanes`
  )
    return "ERR EMQ.PTAKE keys do not match the wire-4 layout";
  return "";
}
