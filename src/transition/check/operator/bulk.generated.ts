/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { demandSnapshots } from "../../store/permissions.ts";

/** Validates the arguments and keys of `EMQ.BULK`. Returns the error, or an empty string. */
export function checkBulk(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.BULK takes 2 keys";
  if (args.length < 2) return "ERR wrong number of arguments for 'EMQ.BULK' command";
  if (args[0] !== "promote" && args[0] !== "cancel") return "ERR EMQ.BULK bad argument action";
  if (args.length > 102) return "ERR EMQ.BULK bad argument ids";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}pending`) return "ERR EMQ.BULK keys do not match the wire-4 layout";
  demandSnapshots(s, base);
  return "";
}
