/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badRates } from "../../logic/limiter/rate-syntax.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.POFFER`. Returns the error, or an empty string. */
export function checkPoffer(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 4) return "ERR EMQ.POFFER takes 4 keys";
  if (args.length < 6) return "ERR wrong number of arguments for 'EMQ.POFFER' command";
  if (!s.int(args[1], 0, 9007199254740991)) return "ERR EMQ.POFFER bad argument waiting";
  if (!s.int(args[2], 0, 1000000000000)) return "ERR EMQ.POFFER bad argument cost";
  if (!s.int(args[3], 0, 9007199254740991)) return "ERR EMQ.POFFER bad argument unused";
  if (!s.int(args[4], 0, 100000)) return "ERR EMQ.POFFER bad argument concurrency";
  if (!s.int(args[5], 1, 2147483648)) return "ERR EMQ.POFFER bad argument poll_ms";
  if (args.length > 38) return "ERR EMQ.POFFER bad argument rate";
  const bad = badRates(s, args, 6);
  if (bad !== "") return `ERR EMQ.POFFER bad argument ${bad}`;
  const base = keys[0].slice(0, -7);
  if (
    !s.base(base) ||
    keys[0] !== `${base}permits` ||
    keys[1] !== `${base}permits:waiting` ||
    keys[2] !== `${base}permits:usage` ||
    keys[3] !== `${base}permits:lanes`
  )
    return "ERR EMQ.POFFER keys do not match the wire-4 layout";
  return "";
}
