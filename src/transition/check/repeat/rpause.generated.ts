/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.RPAUSE`. Returns the error, or an empty string. */
export function checkRpause(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 3) return "ERR EMQ.RPAUSE takes 3 keys";
  if (args.length !== 4) return "ERR wrong number of arguments for 'EMQ.RPAUSE' command";
  if (!s.name(args[0])) return "ERR EMQ.RPAUSE bad argument name";
  if (args[1] !== "on" && args[1] !== "off") return "ERR EMQ.RPAUSE bad argument mode";
  if (!s.int(args[2], 0, 9007199254740991)) return "ERR EMQ.RPAUSE bad argument rev";
  if (!s.int(args[3], 0, 9007199254740991)) return "ERR EMQ.RPAUSE bad argument next_at";
  const base = keys[2];
  const plane = keys[0] === `${base}cron` ? "cron" : "repeat";
  if (!s.base(base) || keys[0] !== `${base}${plane}` || keys[1] !== `${base}${plane}:${args[0]}`)
    return "ERR EMQ.RPAUSE keys do not match the wire-4 layout";
  return "";
}
