/**
 * The problems of a store that is running out of room, or that deletes keys when it does.
 *
 * History can keep a healthy server at `low_memory` for days, so a full one has a code of its own. It reports both,
 * because a program may watch only for `low_memory`.
 */

import { EVICTION_ADVICE, evictionText } from "../../core/engine/eviction.ts";
import { isMemoryFull, isMemoryLow, raiseText, stuckText, usageText } from "../memory/server-memory.ts";
import { commandText, type Finding, type QueueCheck } from "./queue-check.ts";

export function findEviction({ evictionPolicy }: QueueCheck): Finding[] {
  if (evictionPolicy === undefined) return [];
  const effect = "Producers without allowEviction cannot add jobs, and schedulers wait.";
  return [{ message: `${evictionText(evictionPolicy)}. ${effect} ${EVICTION_ADVICE}.` }];
}

export function findFullMemory(check: QueueCheck): Finding[] {
  const { memory } = check;
  if (memory === undefined || !isMemoryFull(memory)) return [];
  const state = `${memory.isDisk ? "The folder" : "Memory"} is full: ${usageText(memory)}.`;
  const cure = `To make room, ${raiseText(memory)}. ${commandText(check, "doctor")} shows what takes the space.`;
  return [{ message: `${state} ${cure} ${stuckText(memory)}` }];
}

export function findLowMemory({ memory }: QueueCheck): Finding[] {
  if (memory === undefined || !isMemoryLow(memory)) return [];
  const state = `${memory.isDisk ? "Disk space" : "Memory"} is low: ${usageText(memory)}.`;
  return [{ message: `${state} Remove jobs, or ${raiseText(memory)}.` }];
}
