/**
 * The record of the limits that a queue's workers have declared, which is `declared` in `meta`.
 *
 * A command that sets limits replaces the record in the same step. Its last two arguments, from position `at` on, are
 * the record that the caller has read and the new one. A call without them leaves the record alone.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { metaKey } from "../keys.ts";
import { clearSetting, readSetting, writeSettings } from "../settings.ts";

export const RECORD_CHANGED = "EMQSTATE declared limits have changed";

/** Whether another caller has replaced the record since this one read it. Raises if this one may not write it. */
export function hasRecordChanged(s: Server, base: Bytes, args: Bytes[], at: number): boolean {
  if (args.length <= at + 1) return false;
  s.demand("HDEL", metaKey(base));
  const stored = readSetting(s, base, "declared");
  return args[at] !== (stored === false ? "" : stored);
}

/** Works at `maxmemory`. */
export function replaceDeclared(s: Server, base: Bytes, args: Bytes[], at: number): void {
  if (args.length <= at + 1) return;
  const record = args[at + 1];
  clearSetting(s, base, "declared");
  writeSettings(s, base, ["declared", record]);
}
