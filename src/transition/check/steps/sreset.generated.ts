/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { demandSnapshots } from "../../store/permissions.ts";

/** Validates the arguments and keys of `EMQ.SRESET`. Returns the error, or an empty string. */
export function checkSreset(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.SRESET takes 2 keys";
  if (args.length < 2 || args.length > 3) return "ERR wrong number of arguments for 'EMQ.SRESET' command";
  if (!s.int(args[1], 0, 9007199254740991)) return "ERR EMQ.SRESET bad argument token";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}job:${args[0]}`) return "ERR EMQ.SRESET keys do not match the wire-4 layout";
  demandSnapshots(s, base);
  return "";
}
