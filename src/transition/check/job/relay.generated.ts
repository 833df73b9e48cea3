/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badAdmitRow } from "../../logic/enqueue/admit-rows.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.RELAY`. Returns the error, or an empty string. */
export function checkRelay(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.RELAY takes 2 keys";
  if (args.length < 4) return "ERR wrong number of arguments for 'EMQ.RELAY' command";
  if (!s.name(args[0])) return "ERR EMQ.RELAY bad argument receipt";
  if (!s.int(args[1], 0, 9007199254740991)) return "ERR EMQ.RELAY bad argument from";
  if (!s.int(args[2], 1, 9007199254740991)) return "ERR EMQ.RELAY bad argument to";
  if (!s.int(args[3], 1, 31536000000)) return "ERR EMQ.RELAY bad argument keep_ms";
  const bad = badAdmitRow(s, args, 4);
  if (bad !== "") return `ERR EMQ.RELAY bad argument ${bad}`;
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}pending`) return "ERR EMQ.RELAY keys do not match the wire-4 layout";
  return "";
}
