/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.SLEAVE`. Returns the error, or an empty string. */
export function checkSleave(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.SLEAVE takes 2 keys";
  if (args.length !== 3) return "ERR wrong number of arguments for 'EMQ.SLEAVE' command";
  if (!s.name(args[0])) return "ERR EMQ.SLEAVE bad argument name";
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}stream:${args[0]}`)
    return "ERR EMQ.SLEAVE keys do not match the wire-4 layout";
  return "";
}
