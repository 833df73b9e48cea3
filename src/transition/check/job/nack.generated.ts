/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { demandSnapshots } from "../../store/permissions.ts";

/** Validates the arguments and keys of `EMQ.NACK`. Returns the error, or an empty string. */
export function checkNack(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.NACK takes 2 keys";
  if (args.length < 3 || args.length > 4) return "ERR wrong number of arguments for 'EMQ.NACK' command";
  if (!s.int(args[1], 0, 9007199254740991)) return "ERR EMQ.NACK bad argument token";
  if (args.length > 3 && args[3] !== "retry" && args[3] !== "final" && args[3] !== "spent")
    return "ERR EMQ.NACK bad argument mode";
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}pending`) return "ERR EMQ.NACK keys do not match the wire-4 layout";
  demandSnapshots(s, base);
  return "";
}
