/**
 * Applies what an operator asked of a journal: a manual retry, or a new end for its sleeps.
 *
 * The server only marks the request. The job's next run stores the result, and readers compute the same view.
 */

import { type Change, counterOf, entryChange, type Journal } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import { applyOverride, applyRetry } from "./retry-changes.ts";

/** Updates `journal`, and returns the changes to store in groups that must each be atomic. */
export function applyOperatorChanges(journal: Journal): Change[][] {
  if (journal.fields.has(FIELD.retry)) return applyRetry(journal);
  if (journal.fields.has(FIELD.blocked)) {
    if (journal.fields.has(FIELD.from)) return applyOverride(journal);
    // Promoting a blocked job only tries it again.
    return journal.fields.delete(FIELD.due) ? [[[FIELD.due, ""]]] : [];
  }
  return journal.fields.has(FIELD.due) ? moveSleeps(journal) : [];
}

/** Moves sleeps and backoffs. A wait keeps its timeout, because ending it would decide the workflow. */
function moveSleeps(journal: Journal): Change[][] {
  const dueAt = counterOf(journal, FIELD.due);
  const groups: Change[][] = [];
  for (const [name, entry] of journal.entries) {
    const isTimed = entry.kind === "sleep" || entry.kind === "run" || entry.kind === "undo";
    if (entry.state !== "waiting" || !isTimed) continue;
    journal.entries.set(name, { ...entry, dueAt });
    groups.push([entryChange(name, { ...entry, dueAt })]);
  }
  journal.fields.delete(FIELD.due);
  return [...groups, [[FIELD.due, ""]]];
}
