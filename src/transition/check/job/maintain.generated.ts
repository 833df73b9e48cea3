/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { demandSnapshots } from "../../store/permissions.ts";

/** Validates the arguments and keys of `EMQ.MAINTAIN`. Returns the error, or an empty string. */
export function checkMaintain(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.MAINTAIN takes 2 keys";
  if (args.length < 0 || args.length > 1) return "ERR wrong number of arguments for 'EMQ.MAINTAIN' command";
  if (args.length > 0 && !s.int(args[0], 0, 2147483648)) return "ERR EMQ.MAINTAIN bad argument max_stalled";
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}pending`) return "ERR EMQ.MAINTAIN keys do not match the wire-4 layout";
  demandSnapshots(s, base);
  return "";
}
