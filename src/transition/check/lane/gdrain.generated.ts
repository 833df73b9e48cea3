/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { demandSnapshots } from "../../store/permissions.ts";

/** Validates the arguments and keys of `EMQ.GDRAIN`. Returns the error, or an empty string. */
export function checkGdrain(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 3) return "ERR EMQ.GDRAIN takes 3 keys";
  if (args.length < 2 || args.length > 4) return "ERR wrong number of arguments for 'EMQ.GDRAIN' command";
  if (!s.name(args[0])) return "ERR EMQ.GDRAIN bad argument group";
  if (!s.int(args[1], 1, 1000)) return "ERR EMQ.GDRAIN bad argument budget";
  if (args.length > 2 && args[2] !== "fail" && args[2] !== "spare") return "ERR EMQ.GDRAIN bad argument parents";
  if (args.length > 3 && !s.int(args[3], 0, 2147483648)) return "ERR EMQ.GDRAIN bad argument offset";
  const base = keys[2];
  if (!s.base(base) || keys[0] !== `${base}g:${args[0]}:pending` || keys[1] !== `${base}ring`)
    return "ERR EMQ.GDRAIN keys do not match the wire-4 layout";
  demandSnapshots(s, base);
  return "";
}
