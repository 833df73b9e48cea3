/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.PERMIT`. Returns the error, or an empty string. */
export function checkPermit(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 3) return "ERR EMQ.PERMIT takes 3 keys";
  if (args.length !== 3) return "ERR wrong number of arguments for 'EMQ.PERMIT' command";
  if (!s.name(args[0])) return "ERR EMQ.PERMIT bad argument permit";
  if (!s.int(args[1], 0, 2147483648)) return "ERR EMQ.PERMIT bad argument lease_ms";
  if (!s.int(args[2], 0, 2147483648)) return "ERR EMQ.PERMIT bad argument held_ms";
  const base = keys[0].slice(0, -7);
  if (
    !s.base(base) ||
    keys[0] !== `${base}permits` ||
    keys[1] !== `${base}permits:waiting` ||
    keys[2] !== `${base}permits:usage`
  )
    return "ERR EMQ.PERMIT keys do not match the wire-4 layout";
  return "";
}
