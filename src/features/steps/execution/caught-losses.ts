/**
 * Keeps a workflow from failing or rolling back after it has read a lost part of a value
 * (docs/guide/workflow-failures.md).
 *
 * A `catch` block that was written for a declined card also catches `value_lost`, and may drop it. What the code
 * decides afterwards therefore says nothing against the job's work.
 */

import { causeText } from "../../../protocol/cause-text.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";
import type { LostReads } from "../../payload/lost-reads.ts";
import { needsDeploy } from "../contract/needs-deploy.ts";
import { publicName, type StepJournal } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import { isDecision, isInterruption } from "../journal/step-errors.ts";
import type { Ending } from "../state/step-call.ts";

/** Returns an ending whose error blocks the job, in place of one that is final or on the `isLast` attempt. */
export function blockingIfLost(ending: Ending, loss: EchoMQError | undefined, isLast: boolean): Ending {
  if (loss === undefined || !("error" in ending)) return ending;
  const { error } = ending;
  if (isInterruption(error) || needsDeploy(error) || !(isLast || isDecision(error))) return ending;
  // As a cause, the error would still count as a decision.
  return { error: lostError(`${loss.message}. After that came the error: ${causeText(error)}`) };
}

/** Returns the error of a lost part that the handler or a completed step has read, unless the job is already dying. */
export function lossBehind({ entries, fields }: StepJournal, reads: LostReads): EchoMQError | undefined {
  if (fields.has(FIELD.dying)) return undefined;
  if (reads.first !== undefined) return reads.first;
  for (const [name, { kind, state, readLost }] of entries) {
    if (kind !== "run" || state !== "completed" || readLost !== true) continue;
    return lostError(`Step ${quote(publicName(name))} caught the error for a part that JSON could not store`);
  }
  return undefined;
}

function lostError(message: string): EchoMQError {
  return new EchoMQError("value_lost", message, { details: { needsDeploy: true } });
}
