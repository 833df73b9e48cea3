/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.SREAD`. Returns the error, or an empty string. */
export function checkSread(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.SREAD takes 2 keys";
  if (args.length < 1 || args.length > 2) return "ERR wrong number of arguments for 'EMQ.SREAD' command";
  if (args.length > 1 && args[1] !== "brief" && args[1] !== "headers") return "ERR EMQ.SREAD bad argument size";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}job:${args[0]}`) return "ERR EMQ.SREAD keys do not match the wire-4 layout";
  return "";
}
