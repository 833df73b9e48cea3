/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.SPARK`. Returns the error, or an empty string. */
export function checkSpark(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.SPARK takes 2 keys";
  if (args.length < 6 || args.length > 7) return "ERR wrong number of arguments for 'EMQ.SPARK' command";
  if (!s.int(args[1], 0, 9007199254740991)) return "ERR EMQ.SPARK bad argument token";
  if (!s.int(args[2], 0, 9007199254740991)) return "ERR EMQ.SPARK bad argument version";
  if (!s.int(args[3], 0, 9007199254740991)) return "ERR EMQ.SPARK bad argument due";
  if (!s.int(args[4], 0, 1)) return "ERR EMQ.SPARK bad argument children";
  if (args.length > 6 && !s.int(args[6], 0, 9007199254740991)) return "ERR EMQ.SPARK bad argument retry";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}job:${args[0]}`) return "ERR EMQ.SPARK keys do not match the wire-4 layout";
  return "";
}
