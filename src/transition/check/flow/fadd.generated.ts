/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badAddSteps } from "../../logic/flow/flow-steps.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.FADD`. Returns the error, or an empty string. */
export function checkFadd(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.FADD takes 2 keys";
  const bad = badAddSteps(s, args, 0);
  if (bad !== "") return `ERR EMQ.FADD bad argument ${bad}`;
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}pending`) return "ERR EMQ.FADD keys do not match the wire-4 layout";
  return "";
}
