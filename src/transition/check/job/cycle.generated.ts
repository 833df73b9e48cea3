/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badCycle } from "../../logic/bullmq/step-syntax.ts";
import type { Server } from "../../server.ts";
import { demandSnapshots } from "../../store/permissions.ts";

/** Validates the arguments and keys of `EMQ.CYCLE`. Returns the error, or an empty string. */
export function checkCycle(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.CYCLE takes 2 keys";
  if (args.length < 6) return "ERR wrong number of arguments for 'EMQ.CYCLE' command";
  if (!s.int(args[0], 0, 4503599627370495)) return "ERR EMQ.CYCLE bad argument now";
  if (!s.int(args[2], 1, 2147483648)) return "ERR EMQ.CYCLE bad argument lease_ms";
  if (!s.int(args[3], 0, 9007199254740991)) return "ERR EMQ.CYCLE bad argument rate_max";
  if (!s.int(args[4], 0, 9007199254740991)) return "ERR EMQ.CYCLE bad argument rate_ms";
  if (!s.int(args[5], 0, 1000000)) return "ERR EMQ.CYCLE bad argument points";
  const bad = badCycle(s, args, 6);
  if (bad !== "") return `ERR EMQ.CYCLE bad argument ${bad}`;
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}pending`) return "ERR EMQ.CYCLE keys do not match the wire-4 layout";
  demandSnapshots(s, base);
  return "";
}
