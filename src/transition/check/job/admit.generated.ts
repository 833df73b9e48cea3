/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badAdmitRow } from "../../logic/enqueue/admit-rows.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.ADMIT`. Returns the error, or an empty string. */
export function checkAdmit(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2 && (keys.length !== 3 || keys[2].slice(-6) !== "}:wake")) return "ERR EMQ.ADMIT takes 2 keys";
  const bad = badAdmitRow(s, args, 0);
  if (bad !== "") return `ERR EMQ.ADMIT bad argument ${bad}`;
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}pending`) return "ERR EMQ.ADMIT keys do not match the wire-4 layout";
  for (let i = 2; i < keys.length; i += 1) {
    if (keys[i] !== `${base}wake`) return "ERR EMQ.ADMIT keys do not match the wire-4 layout";
  }
  return "";
}
