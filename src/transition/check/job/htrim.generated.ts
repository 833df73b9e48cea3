/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.HTRIM`. Returns the error, or an empty string. */
export function checkHtrim(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.HTRIM takes 2 keys";
  if (args.length > 1000) return "ERR EMQ.HTRIM bad argument ids";
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}completed`) return "ERR EMQ.HTRIM keys do not match the wire-4 layout";
  return "";
}
