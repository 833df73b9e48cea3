/**
 * Reads facts of workflows from the text of a record that has no field for them, as one that 0.12.0 has written. It is
 * apart from `causeInText` (transition/store/facts.ts), because no transition needs it.
 */

import { stopError } from "../../transition/store/facts.ts";

/** Whether the message of a failing block is about a step or its undo. */
export function partInText(message: string): "step" | "undo" | undefined {
  if (message.startsWith("Step")) return "step";
  return message.startsWith("The undo of step") ? "undo" : undefined;
}

/** Whether a journal's `dying` is that of a cancellation with this reason. Further lines can follow the reason. */
export function isCancelInText(dying: string, reason: string): boolean {
  return [reason, stopError(reason)].some((text) => `${dying}\n`.startsWith(`${text}\n`));
}
