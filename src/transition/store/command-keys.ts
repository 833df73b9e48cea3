/** The keys that a command declares, for another command that runs it. */

import type { Bytes } from "../../protocol/bytes.ts";
import { activeKey, pendingKey, scheduleKey, wakeKey } from "./keys.ts";

export function keysOfTurn(base: Bytes): Bytes[] {
  return [pendingKey(base), activeKey(base), scheduleKey(base), wakeKey(base), base];
}
