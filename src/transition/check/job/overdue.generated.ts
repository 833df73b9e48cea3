/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { demandSnapshots } from "../../store/permissions.ts";

/** Validates the arguments and keys of `EMQ.OVERDUE`. Returns the error, or an empty string. */
export function checkOverdue(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.OVERDUE takes 2 keys";
  if (args.length < 2) return "ERR wrong number of arguments for 'EMQ.OVERDUE' command";
  if (!s.int(args[0], 0, 9007199254740991)) return "ERR EMQ.OVERDUE bad argument dead_n";
  if (!s.int(args[1], 0, 9007199254740991)) return "ERR EMQ.OVERDUE bad argument dead_ms";
  if (args.length > 102) return "ERR EMQ.OVERDUE bad argument jobs";
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}deadlines`) return "ERR EMQ.OVERDUE keys do not match the wire-4 layout";
  demandSnapshots(s, base);
  return "";
}
