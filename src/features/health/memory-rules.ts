/**
 * The problems of a store that is running out of room.
 *
 * History can keep a healthy server at `low_memory` for days, so a full one has a code of its own. It reports both,
 * because a program may watch only for `low_memory`.
 */

import { isMemoryFull, isMemoryLow, raiseText, usageText } from "../memory/server-memory.ts";
import { commandText, type Finding, type QueueCheck } from "./queue-check.ts";

export function findFullMemory(check: QueueCheck): Finding[] {
  const { memory } = check;
  if (memory === undefined || !isMemoryFull(memory)) return [];
  const state = `${memory.isDisk ? "The folder" : "Memory"} is full: ${usageText(memory)}.`;
  const cure = `To make room, ${raiseText(memory)}. ${commandText(check, "doctor")} shows what takes the space.`;
  const stuck = "A handler whose queue.add is refused cannot finish until there is room.";
  // The reserve on a small disk can refuse `step.add` as well.
  const step = memory.isDisk ? "" : " Use step.add there, which may go a little beyond the limit.";
  return [{ message: `${state} ${cure} ${stuck}${step}` }];
}

export function findLowMemory({ memory }: QueueCheck): Finding[] {
  if (memory === undefined || !isMemoryLow(memory)) return [];
  const state = `${memory.isDisk ? "Disk space" : "Memory"} is low: ${usageText(memory)}.`;
  return [{ message: `${state} Remove jobs, or ${raiseText(memory)}.` }];
}
