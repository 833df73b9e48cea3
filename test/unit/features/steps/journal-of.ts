/** Journals for table tests, written as their fields and steps. */

import { parseJournal } from "../../../../src/features/steps/journal/journal.ts";
import type { StepEntry } from "../../../../src/features/steps/journal/step-entry.ts";

export const step = (more: object = {}) =>
  ({ kind: "run", state: "completed", index: 0, after: 0, startedAt: 0, ...more }) as StepEntry;

export function journalOf(fields: Record<string, string>, steps: Record<string, object> = {}) {
  const journal = parseJournal(new Map(Object.entries(fields)));
  for (const [name, entry] of Object.entries(steps)) journal.entries.set(name, step(entry));
  return journal;
}
