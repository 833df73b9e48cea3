/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { demandSnapshots } from "../../store/permissions.ts";

/** Validates the arguments and keys of `EMQ.ACK`. Returns the error, or an empty string. */
export function checkAck(s: Server, keys: Bytes[], args: Bytes[]): Bytes {
  if (keys.length !== 2) return "ERR EMQ.ACK takes 2 keys";
  if (args.length < 2 || args.length > 3) return "ERR wrong number of arguments for 'EMQ.ACK' command";
  if (!s.int(args[1], 0, 9007199254740991)) return "ERR EMQ.ACK bad argument token";
  const base = keys[0];
  if (!s.base(base) || keys[1] !== `${base}pending`) return "ERR EMQ.ACK keys do not match the wire-4 layout";
  demandSnapshots(s, base);
  return "";
}
