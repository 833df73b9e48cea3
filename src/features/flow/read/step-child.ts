/** Tells the children that `step.call` adds from those of `context.children`, by their key. */

import { STEP_KEY_PREFIX } from "../../../protocol/shared-values.ts";

/** The key of a call's child, which is the `count`th that the run with this token added. */
export function stepChildKey(token: number, count: number): string {
  return `${STEP_KEY_PREFIX}${token}:${count}`;
}

/** Whether a child belongs to a call. */
export function isStepChild({ key, policy }: { readonly key: string | undefined; readonly policy: string }): boolean {
  return policy === "ignore" && /^step:\d+:\d+$/.test(key ?? "");
}

/** Starts the journal field of a parent that waits for a child even when it is cancelled. The child's ID follows. */
export const IRREVOCABLE_PREFIX = "w:owed:";
