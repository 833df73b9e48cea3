/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.GPAUSE`. Returns the error, or an empty string. */
export function checkGpause(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2 && (keys.length !== 3 || keys[2].slice(-2) !== "}:")) return "ERR EMQ.GPAUSE takes 2 keys";
  if (args.length !== 1) return "ERR wrong number of arguments for 'EMQ.GPAUSE' command";
  if (!s.name(args[0])) return "ERR EMQ.GPAUSE bad argument group";
  const base = keys[0].slice(0, -6);
  if (!s.base(base) || keys[0] !== `${base}paused` || keys[1] !== `${base}ring`)
    return "ERR EMQ.GPAUSE keys do not match the wire-4 layout";
  for (let i = 2; i < keys.length; i += 1) {
    if (keys[i] !== base) return "ERR EMQ.GPAUSE keys do not match the wire-4 layout";
  }
  return "";
}
