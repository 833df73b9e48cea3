/** Tells code whether it runs inside the function of a limiter that has a concurrency limit. */

import { createContextSlot } from "../../core/engine/context-ports.ts";

/** What such code knows of a permit. */
interface HeldPermit {
  readonly hasEnded: boolean;
  wrapsSteps: boolean;
  readonly source: { readonly settings: { readonly name: string } };
}

const slot = createContextSlot<readonly HeldPermit[]>();

/** Calls `action` inside these permits. */
export function runInsidePermits<Result>(permits: readonly HeldPermit[], action: () => Result): Result {
  return slot.run(permits, action);
}

/** The permits whose functions the calling code runs in, outermost first. */
export function enclosingPermits(): HeldPermit[] {
  return slot.getStore()?.filter(({ hasEnded }) => !hasEnded) ?? [];
}

/** The calling code calls a step. */
export function noteStepInPermits(): void {
  for (const permit of slot.getStore() ?? []) permit.wrapsSteps = true;
}
