/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.GINDEX`. Returns the error, or an empty string. */
export function checkGindex(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.GINDEX takes 2 keys";
  if (args.length < 0 || args.length > 1) return "ERR wrong number of arguments for 'EMQ.GINDEX' command";
  if (args.length > 0 && args[0] !== "ages") return "ERR EMQ.GINDEX bad argument ages";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}ring`) return "ERR EMQ.GINDEX keys do not match the wire-4 layout";
  return "";
}
