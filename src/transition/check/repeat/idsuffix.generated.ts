/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.IDSUFFIX`. Returns the error, or an empty string. */
export function checkIdsuffix(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.IDSUFFIX takes 2 keys";
  if (args.length !== 3) return "ERR wrong number of arguments for 'EMQ.IDSUFFIX' command";
  if (!s.name(args[0])) return "ERR EMQ.IDSUFFIX bad argument name";
  if (args[1] !== "create" && args[1] !== "replace") return "ERR EMQ.IDSUFFIX bad argument mode";
  if (!s.int(args[2], 0, 1048575)) return "ERR EMQ.IDSUFFIX bad argument suffix";
  const base = keys[0].slice(-5) === ":cron" ? keys[0].slice(0, -4) : keys[0].slice(0, -6);
  const plane = keys[0] === `${base}cron` ? "cron" : "repeat";
  if (!s.base(base) || keys[0] !== `${base}${plane}` || keys[1] !== `${base}${plane}:${args[0]}`)
    return "ERR EMQ.IDSUFFIX keys do not match the wire-4 layout";
  return "";
}
