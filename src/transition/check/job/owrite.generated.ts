/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badEntries } from "../../logic/output/entry-syntax.ts";
import type { Server } from "../../server.ts";

/** Validates the arguments and keys of `EMQ.OWRITE`. Returns the error, or an empty string. */
export function checkOwrite(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.OWRITE takes 2 keys";
  if (args.length < 2) return "ERR wrong number of arguments for 'EMQ.OWRITE' command";
  if (!s.int(args[1], 1, 2592000000)) return "ERR EMQ.OWRITE bad argument keep_ms";
  const bad = badEntries(s, args, 2);
  if (bad !== "") return `ERR EMQ.OWRITE bad argument ${bad}`;
  const base = keys[1];
  if (!s.base(base) || keys[0] !== `${base}active`) return "ERR EMQ.OWRITE keys do not match the wire-4 layout";
  return "";
}
