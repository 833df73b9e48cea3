/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badChanges } from "../../logic/steps/change-syntax.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.SAMEND`. Returns the error, or an empty string. */
export function checkSamend(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.SAMEND takes 2 keys";
  if (args.length < 3) return "ERR wrong number of arguments for 'EMQ.SAMEND' command";
  if (!s.int(args[1], 0, 9007199254740991)) return "ERR EMQ.SAMEND bad argument token";
  if (!s.int(args[2], 2, 9007199254740991)) return "ERR EMQ.SAMEND bad argument write";
  const bad = badChanges(s, args, 3);
  if (bad !== "") return `ERR EMQ.SAMEND bad argument ${bad}`;
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}job:${args[0]}`) return "ERR EMQ.SAMEND keys do not match the wire-4 layout";
  return "";
}
