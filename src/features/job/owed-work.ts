/** Marks the jobs that an undo or a shield adds, by whichever call, so that bulk actions spare them. */

import { type ContextSlot, createContextSlot } from "../../core/engine/context-ports.ts";
import { type Draft, withStoredOptions } from "./job-draft.ts";

/** Set for an undo or a shield. It returns whether that still runs, because a timer can carry its context further. */
export const owedWork: ContextSlot<() => boolean> = createContextSlot();

/** Returns the draft with the mark if `isOwed`, which by default says whether the caller is an undo or a shield. */
export function markedIfOwed(draft: Draft, isOwed: boolean = owedWork.getStore()?.() === true): Draft {
  return isOwed ? withStoredOptions(draft, { owed: 1 }) : draft;
}
