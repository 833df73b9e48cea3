/** Reports to the memory watch what a finished job leaves on the server: a kept result, or a workflow's history. */

import type { MemoryWatch } from "../../memory/memory-watch.ts";
import type { Attempt } from "../attempt/attempt.ts";

/** Call it once the server has acknowledged the attempt. */
export function noteMemoryUse(memory: MemoryWatch, { op, run, values, workflow }: Attempt): void {
  const keepMs = op === "completeWithResult" ? run.overrides.keepResultMs : undefined;
  if (keepMs !== undefined) memory.noteKeptResult(values[0]?.length ?? 0, keepMs);
  if (workflow?.usesSteps === true) memory.noteWorkflowEnd();
}
