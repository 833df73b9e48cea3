/** Decides whether a job owes an undo. Its hash and journal are the only record of that work. */

import type { Bytes } from "../../../protocol/bytes.ts";
import { JOURNAL_COMMITTED } from "../../../protocol/shared-values.ts";
import type { Server } from "../../server.ts";
import { undosOf } from "../facts.ts";
import { stepsKey } from "../keys.ts";

/** Whether the job with these fields owes an undo. @cold */
export function owesUndo(s: Server, row: Bytes, state: Bytes | false, cleanUp: Bytes | false): boolean {
  const undos = undosOf(state, cleanUp);
  return undos === "due" || (undos === "declared" && s.call("HGET", stepsKey(row), JOURNAL_COMMITTED) === false);
}
