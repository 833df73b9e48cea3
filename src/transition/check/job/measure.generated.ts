/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badPair } from "../../logic/pairs.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.MEASURE`. Returns the error, or an empty string. */
export function checkMeasure(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.MEASURE takes 2 keys";
  if (args.length < 2) return "ERR wrong number of arguments for 'EMQ.MEASURE' command";
  const bad = badPair(s, args, 2);
  if (bad !== "") return `ERR EMQ.MEASURE bad argument ${bad}`;
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}pending`) return "ERR EMQ.MEASURE keys do not match the wire-4 layout";
  return "";
}
