/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badPut } from "../../logic/bullmq/step-syntax.ts";
import type { Server } from "../../server.ts";
import { demandSnapshots } from "../../store/permissions.ts";

/** Validates the arguments and keys of `EMQ.PUT`. Returns the error, or an empty string. */
export function checkPut(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.PUT takes 2 keys";
  if (args.length < 1) return "ERR wrong number of arguments for 'EMQ.PUT' command";
  if (!s.int(args[0], 0, 4503599627370495)) return "ERR EMQ.PUT bad argument now";
  const bad = badPut(s, args, 1);
  if (bad !== "") return `ERR EMQ.PUT bad argument ${bad}`;
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}pending`) return "ERR EMQ.PUT keys do not match the wire-4 layout";
  demandSnapshots(s, base);
  return "";
}
