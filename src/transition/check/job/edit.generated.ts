/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { badEdit } from "../../logic/bullmq/step-syntax.ts";
import type { Server } from "../../server.ts";
import { demandSnapshots } from "../../store/permissions.ts";

/** Validates the arguments and keys of `EMQ.EDIT`. Returns the error, or an empty string. */
export function checkEdit(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.EDIT takes 2 keys";
  if (args.length < 1) return "ERR wrong number of arguments for 'EMQ.EDIT' command";
  if (!s.int(args[0], 0, 4503599627370495)) return "ERR EMQ.EDIT bad argument now";
  const bad = badEdit(s, args, 1);
  if (bad !== "") return `ERR EMQ.EDIT bad argument ${bad}`;
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}pending`) return "ERR EMQ.EDIT keys do not match the wire-4 layout";
  demandSnapshots(s, base);
  return "";
}
