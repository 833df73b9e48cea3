/**
 * Recognises a call from a BullMQ worker, whose processor would get no faults. Such a worker may use any backend and
 * be created anywhere, so only the call stack shows it.
 */

import { currentStack } from "../../../core/support/handler-tracker.ts";

export const NO_BULLMQ =
  "checkFaults cannot check BullMQ's workers, even on EchoMQ's backend. Run the handler with world.worker instead.";

/** Deep enough to see past the wrapper, the application and its libraries. */
const STACK_FRAMES_MAX = 100;

export function isCalledByBullMQ(): boolean {
  return /[\\/]bullmq[\\/].*classes[\\/]worker\.[jt]s/.test(currentStack(STACK_FRAMES_MAX));
}
