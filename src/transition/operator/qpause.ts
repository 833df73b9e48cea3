/**
 * `QPAUSE`: sets the pause flag that claims check.
 *
 * Deletes before writing, so that it works at `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkQpause } from "../check/operator/qpause.generated.ts";
import { QPAUSE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { clearSetting, writeSettings } from "../store/settings.ts";

/** Keys: meta. No arguments. Returns 1. */
export function qpause(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkQpause(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[QPAUSE_KEY.meta].slice(0, -4);
  clearSetting(s, base, "paused");
  writeSettings(s, base, ["paused", "1"]);
  return 1;
}
