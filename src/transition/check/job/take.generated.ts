/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { demandSnapshots } from "../../store/permissions.ts";

/** Validates the arguments and keys of `EMQ.TAKE`. Returns the error, or an empty string. */
export function checkTake(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.TAKE takes 2 keys";
  if (args.length < 3 || args.length > 5) return "ERR wrong number of arguments for 'EMQ.TAKE' command";
  if (!s.int(args[1], 1, 2147483648)) return "ERR EMQ.TAKE bad argument lease_ms";
  if (!s.int(args[2], 0, 1000)) return "ERR EMQ.TAKE bad argument want";
  if (args.length > 3 && !s.int(args[3], 0, 1000000)) return "ERR EMQ.TAKE bad argument concurrency";
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}pending`) return "ERR EMQ.TAKE keys do not match the wire-4 layout";
  demandSnapshots(s, base);
  return "";
}
