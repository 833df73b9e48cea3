/**
 * Retries one job: from where it failed, from a chosen step, or only its failed clean-up.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";
import { type JobPlace, readFields } from "../../command/job-place.ts";
import { blockedOf } from "../../job/blocked-state.ts";
import type { RetryOutcome, RetryRequest } from "../../job/job-arguments.ts";
import { FROM_CLEAN_UP, mayNeedUndo, owesUndo } from "../../steps/journal/journal.ts";
import { FIELD } from "../../steps/journal/journal-fields.ts";
import { readEntries } from "../../steps/journal/journal-reader.ts";
import { StepCommands } from "../../steps/journal/step-commands.ts";
import { invalidStep } from "../../steps/step-errors.ts";
import { discarded, discardRolledBack, isForRollback, undoOf, wasUndoneAtDeath } from "../journal/retry-updates.ts";
import { tryBlockedJob } from "./blocked-jobs.ts";
import { retryJob, retryWithoutChildren } from "./flow-retry.ts";
import type { OperatorRetry } from "./operator-retry.ts";

/**
 * @throws EchoMQError `invalid_step` if the job has no such step, `clean_up_failed` if an undo has failed and the
 *   request does not say how to go on, and `invalid_option` if no clean-up has failed. Nothing is changed then.
 */
export async function retryFromStep(retry: OperatorRetry, job: JobPlace, request: RetryRequest): Promise<RetryOutcome> {
  const { engine } = retry;
  const { state, fromStep, cleanUp = false } = request;
  const commands = new StepCommands(engine, job);
  const isPlain = fromStep === undefined && state === "dead";
  // This also replaces the step of an earlier retry that no worker has applied.
  const from = (isPlain && (await repeatsCleanUp(engine, job, cleanUp))) || cleanUp ? FROM_CLEAN_UP : fromStep;
  if (from === undefined) return await retryJob(retry, job, request);
  const isOverride = fromStep !== undefined && (await isOverridable(engine, job));
  if (fromStep !== undefined && (isOverride || (await readFields(engine, job, "state"))[0] === "dead"))
    await assertNoUndoInDoubt(commands, job.id, fromStep);
  const marked = await (isOverride ? retry.rewindBlocked(job, from) : commands.rewind(state, from));
  if (marked === "no_step") throw invalidStep(from, `is not a step of job ${job.id}. List them with getSteps.`);
  if (marked !== "ok") return marked === "gone" ? marked : `not_${state}`;
  if (isOverride) return await tryBlockedJob(engine, job).then(() => "ok");
  let outcome: RetryOutcome | undefined;
  try {
    outcome = await (cleanUp ? retryWithoutChildren(retry, job) : retryJob(retry, job, request));
    return outcome;
  } finally {
    // Otherwise a later plain retry would discard results. This changes nothing if the retry did happen.
    if (outcome !== "ok") await commands.rewind(state, "").catch(() => {});
  }
}

/** Whether a job is blocked. Throws if it is also ending, because discarding its steps would lose their undos. */
async function isOverridable(engine: Engine, job: JobPlace): Promise<boolean> {
  const [state, blocked, cancel, cleanUp] = await readFields(engine, job, "state", "blocked", "cancel", "clean_up");
  if (blockedOf(state, blocked) === undefined) return false;
  if (cancel === undefined && cleanUp !== "running") return true;
  const message = `Job ${job.id} is blocked before its clean-up. Deploy matching code, or cancel it with force first.`;
  throw new EchoMQError("invalid_option", message, { details: { id: job.id } });
}

/**
 * Throws if a step before this one is in doubt: its undo was interrupted and may have worked, or it was not undone and
 * would run again, because it follows a step that was.
 */
async function assertNoUndoInDoubt(commands: StepCommands, id: string, fromStep: string): Promise<void> {
  const read = await readEntries(commands);
  if (read === "gone" || !read.journal.entries.has(fromStep)) return;
  const { journal } = read;
  const discardedFrom = journal.entries.get(fromStep)?.order ?? Number.POSITIVE_INFINITY;
  const redone = discarded(journal, (_, name) => name === fromStep || wasUndoneAtDeath(journal, name));
  discardRolledBack(journal, redone, Number.POSITIVE_INFINITY);
  for (const [name, { after }] of journal.entries) {
    const undo = undoOf(journal, name);
    if (!journal.fields.has(FIELD.dying) && (undo === undefined || !isForRollback(journal, undo))) continue;
    const isInDoubt = undo?.state === "waiting" || (redone.has(name) && owesUndo(journal, name));
    if (name === fromStep || after >= discardedFrom || !isInDoubt) continue;
    const message = `The undo of step ${quote(name)} of job ${id} has not succeeded, so its effect is in doubt. Retry with { cleanUp: true } first, or from that step.`;
    throw new EchoMQError("clean_up_failed", message, { details: { id, step: name } });
  }
}

/** Whether a retry without a step repeats a failed clean-up. Throws if the request does not fit the job. */
async function repeatsCleanUp(engine: Engine, job: JobPlace, wantsCleanUp: boolean): Promise<boolean> {
  const [state, cleanUp] = await readFields(engine, job, "state", "clean_up");
  if (state !== "dead") return false;
  const hasFailed = cleanUp !== undefined && cleanUp !== "done";
  if (wantsCleanUp && !hasFailed) {
    throw new EchoMQError("invalid_option", `Job ${job.id} has no failed clean-up. Retry it without cleanUp.`);
  }
  if (wantsCleanUp || !hasFailed) return wantsCleanUp;
  const read = await readEntries(new StepCommands(engine, job));
  if (read === "gone") return false;
  // Without undos, the step that failed is the clean-up step, and a plain retry repeats that.
  if (read.journal.fields.has(FIELD.cleanUpProblem) && ![...read.journal.entries.values()].some(mayNeedUndo))
    return true;
  const message = `The clean-up of job ${job.id} failed. Retry with { cleanUp: true } to repeat it, or with fromStep to run the job again.`;
  throw new EchoMQError("clean_up_failed", message, { details: { id: job.id } });
}
