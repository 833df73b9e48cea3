/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badRecords } from "../../logic/stream/stream-records.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.SAPPEND`. Returns the error, or an empty string. */
export function checkSappend(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.SAPPEND takes 2 keys";
  if (args.length < 1) return "ERR wrong number of arguments for 'EMQ.SAPPEND' command";
  if (!s.name(args[0])) return "ERR EMQ.SAPPEND bad argument name";
  const bad = badRecords(s, args, 1);
  if (bad !== "") return `ERR EMQ.SAPPEND bad argument ${bad}`;
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}stream:${args[0]}`)
    return "ERR EMQ.SAPPEND keys do not match the wire-4 layout";
  return "";
}
