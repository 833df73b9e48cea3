/** What the dry runs of a cancelled job have found out, as kept in the journal field `w:found`. */

import { type Bytes, bytesOf, textOf } from "../../../protocol/bytes.ts";
import type { StepJournal } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import type { StepCall } from "../state/step-call.ts";

/** How many unknown steps a replay skips in search of a stored one. A loop could otherwise go on forever. */
export const SKIPS_MAX = 100;

/**
 * What a dry run has found out about a step that the journal lacks:
 *
 * - A {@link Passage}: it precedes a stored step.
 * - `behind`: the handler returned without reaching a stored step, so it throws the cancellation.
 * - `unclear`: the handler never got that far. It throws the cancellation too.
 */
export type Finding = Passage | "behind" | "unclear";

/** How a replay gets past a step. One that does not run, or that fails, returns the placeholder with this number. */
export interface Passage {
  readonly mayRun: boolean;
  readonly placeholder: number;
}

/** By the name of their step. */
export type Findings = ReadonlyMap<string, Finding>;

export function readFindings({ fields }: StepJournal): Findings {
  return new Map(JSON.parse(textOf(fields.get(FIELD.findings) ?? "[]")) as [string, Finding][]);
}

/** The field's value with further findings. */
export function withFindings(known: Findings, more: readonly [StepCall, Finding][]): Bytes {
  return bytesOf(JSON.stringify([...known, ...more.map(([{ name }, finding]) => [name, finding])]));
}
