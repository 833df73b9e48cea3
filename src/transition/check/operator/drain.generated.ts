/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { demandSnapshots } from "../../store/permissions.ts";

/** Validates the arguments and keys of `EMQ.DRAIN`. Returns the error, or an empty string. */
export function checkDrain(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length < 2) return "ERR EMQ.DRAIN takes 2 keys";
  if (args.length < 2 || args.length > 4) return "ERR wrong number of arguments for 'EMQ.DRAIN' command";
  if (!s.int(args[0], 0, 1000)) return "ERR EMQ.DRAIN bad argument budget";
  if (!s.int(args[1], 0, 1)) return "ERR EMQ.DRAIN bad argument lanes";
  if (args.length > 2 && args[2] !== "fail" && args[2] !== "spare") return "ERR EMQ.DRAIN bad argument parents";
  if (args.length > 3 && !s.int(args[3], 0, 9007199254740991)) return "ERR EMQ.DRAIN bad argument offset";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}pending`) return "ERR EMQ.DRAIN keys do not match the wire-4 layout";
  for (let i = 2; i < keys.length; i += 1) {
    if (keys[i] !== `${base}schedule`) return "ERR EMQ.DRAIN keys do not match the wire-4 layout";
  }
  demandSnapshots(s, base);
  return "";
}
