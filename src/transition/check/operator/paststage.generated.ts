/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.PASTSTAGE`. Returns the error, or an empty string. */
export function checkPaststage(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.PASTSTAGE takes 2 keys";
  if (args.length < 2) return "ERR wrong number of arguments for 'EMQ.PASTSTAGE' command";
  if (!s.int(args[0], 0, 9007199254740991)) return "ERR EMQ.PASTSTAGE bad argument stage";
  if (
    args[1] !== "" &&
    args[1] !== "logs" &&
    args[1] !== "dependencies" &&
    args[1] !== "processed" &&
    args[1] !== "failed" &&
    args[1] !== "unsuccessful" &&
    args[1] !== "children" &&
    args[1] !== "parents" &&
    args[1] !== "steps" &&
    args[1] !== "sent" &&
    args[1] !== "states"
  )
    return "ERR EMQ.PASTSTAGE bad argument part";
  if (args.length > 1002) return "ERR EMQ.PASTSTAGE bad argument item";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}past:state`) return "ERR EMQ.PASTSTAGE keys do not match the wire-4 layout";
  return "";
}
