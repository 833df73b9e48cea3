/**
 * The steps that have only thrown a `RateLimitError`. They are noted for display, apart from the stored steps, because
 * a replay would have to call a stored one.
 */

import { bytesOf, textOf } from "../../../protocol/bytes.ts";
import { parseEntry, type StepJournal } from "./journal.ts";
import { type JournalField, PREFIX } from "./journal-fields.ts";
import type { StepEntry } from "./step-entry.ts";

export function rateLimitedField(name: string): JournalField {
  return `${PREFIX.refused}${bytesOf(name)}`;
}

/** The noted steps by name. A worker of an earlier release may have stored one of them since. */
export function rateLimitedSteps({ fields }: StepJournal): Map<string, StepEntry> {
  const steps = new Map<string, StepEntry>();
  for (const [field, value] of fields) {
    if (!field.startsWith(PREFIX.refused)) continue;
    const name = textOf(field.slice(PREFIX.refused.length));
    steps.set(name, parseEntry(name, value));
  }
  return steps;
}
