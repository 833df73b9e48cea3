/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badHold } from "../../logic/flow/flow-args.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.HOLD`. Returns the error, or an empty string. */
export function checkHold(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 3) return "ERR EMQ.HOLD takes 3 keys";
  if (args.length < 4) return "ERR wrong number of arguments for 'EMQ.HOLD' command";
  if (!s.int(args[0], 1, 1000)) return "ERR EMQ.HOLD bad argument n";
  const bad = badHold(s, args, 4);
  if (bad !== "") return `ERR EMQ.HOLD bad argument ${bad}`;
  const base = keys[2];
  if (!s.base(base) || keys[0] !== `${base}job:${args[2]}` || keys[1] !== `${base}pending`)
    return "ERR EMQ.HOLD keys do not match the wire-4 layout";
  return "";
}
