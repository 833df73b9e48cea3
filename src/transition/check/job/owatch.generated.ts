/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.OWATCH`. Returns the error, or an empty string. */
export function checkOwatch(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.OWATCH takes 2 keys";
  if (args.length < 4 || args.length > 5) return "ERR wrong number of arguments for 'EMQ.OWATCH' command";
  if (!s.int(args[2], 0, 9007199254740991)) return "ERR EMQ.OWATCH bad argument from";
  if (!s.int(args[3], 1, 1000)) return "ERR EMQ.OWATCH bad argument count";
  if (args.length > 4 && !s.int(args[4], 0, 9007199254740991)) return "ERR EMQ.OWATCH bad argument seen";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}job:${args[0]}`) return "ERR EMQ.OWATCH keys do not match the wire-4 layout";
  return "";
}
