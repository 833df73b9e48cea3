/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.FPAGE`. Returns the error, or an empty string. */
export function checkFpage(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.FPAGE takes 2 keys";
  if (args.length !== 4) return "ERR wrong number of arguments for 'EMQ.FPAGE' command";
  if (
    args[1] !== "open" &&
    args[1] !== "failed" &&
    args[1] !== "ignored" &&
    args[1] !== "forgotten" &&
    args[1] !== "done"
  )
    return "ERR EMQ.FPAGE bad argument state";
  if (!s.int(args[2], 0, 9007199254740991)) return "ERR EMQ.FPAGE bad argument offset";
  if (!s.int(args[3], 1, 500)) return "ERR EMQ.FPAGE bad argument limit";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}job:${args[0]}`) return "ERR EMQ.FPAGE keys do not match the wire-4 layout";
  return "";
}
