/**
 * Applies what an operator asked of a journal: a manual retry, or a new end for its sleeps.
 *
 * The server only marks the request. The job's next run stores the result, and readers compute the same view.
 */

import { BLOCKED, type Change, counterOf, entryChange, type Journal } from "../journal/journal.ts";
import { applyOverride, applyRetry } from "./retry-changes.ts";

/** Updates `journal`, and returns the changes to store in groups that must each be atomic. */
export function applyOperatorChanges(journal: Journal): Change[][] {
  if (journal.fields.has("retry")) return applyRetry(journal);
  if (journal.fields.has(BLOCKED)) {
    if (journal.fields.has("from")) return applyOverride(journal);
    // Promoting a blocked job only tries it again.
    return journal.fields.delete("due") ? [[["due", ""]]] : [];
  }
  return journal.fields.has("due") ? moveSleeps(journal) : [];
}

/** Moves sleeps and backoffs. A wait keeps its timeout, because ending it would decide the workflow. */
function moveSleeps(journal: Journal): Change[][] {
  const dueAt = counterOf(journal, "due");
  const groups: Change[][] = [];
  for (const [name, entry] of journal.entries) {
    const isTimed = entry.kind === "sleep" || entry.kind === "run" || entry.kind === "undo";
    if (entry.state !== "waiting" || !isTimed) continue;
    journal.entries.set(name, { ...entry, dueAt });
    groups.push([entryChange(name, { ...entry, dueAt })]);
  }
  journal.fields.delete("due");
  return [...groups, [["due", ""]]];
}
