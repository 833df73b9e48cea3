/** Builds the key list that a command expects, so that another command can call its transition. */

import type { Bytes } from "../../protocol/bytes.ts";
import { activeKey, pendingKey, scheduleKey, wakeKey } from "./keys.ts";

export function keysOfTurn(base: Bytes): Bytes[] {
  return [pendingKey(base), activeKey(base), scheduleKey(base), wakeKey(base), base];
}
