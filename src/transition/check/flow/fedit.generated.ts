/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badEditSteps } from "../../logic/flow/flow-steps.ts";
import type { Server } from "../../server.ts";
import { demandSnapshots } from "../../store/permissions.ts";

/** Validates the arguments and keys of `EMQ.FEDIT`. Returns the error, or an empty string. */
export function checkFedit(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.FEDIT takes 2 keys";
  const bad = badEditSteps(s, args, 0);
  if (bad !== "") return `ERR EMQ.FEDIT bad argument ${bad}`;
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}pending`) return "ERR EMQ.FEDIT keys do not match the wire-4 layout";
  demandSnapshots(s, base);
  return "";
}
