/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badAdmitRow } from "../../logic/enqueue/admit-rows.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.SSTART`. Returns the error, or an empty string. */
export function checkSstart(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.SSTART takes 2 keys";
  if (args.length < 3) return "ERR wrong number of arguments for 'EMQ.SSTART' command";
  if (!s.name(args[0])) return "ERR EMQ.SSTART bad argument name";
  if (args[2] !== "" && !s.name(args[2])) return "ERR EMQ.SSTART bad argument key";
  const bad = badAdmitRow(s, args, 3);
  if (bad !== "") return `ERR EMQ.SSTART bad argument ${bad}`;
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}pending`) return "ERR EMQ.SSTART keys do not match the wire-4 layout";
  return "";
}
