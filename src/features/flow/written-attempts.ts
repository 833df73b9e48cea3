/** Tells the `attempts` that a caller has written in a job from those of its definition, which are applied later. */

import type { FlowJob } from "./add/flow-literal.ts";

/** Whether a valid job or a descendant has `attempts`. Its caller has then decided when to give up. */
export function setsAttempts({ opts, children = [] }: FlowJob): boolean {
  return opts?.attempts !== undefined || children.some(setsAttempts);
}
