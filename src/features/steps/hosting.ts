/**
 * The entry file for a host, which runs workflows: a worker, a sandbox or a replay check. It loads the whole step
 * engine, so code that a producer loads may take only types from it.
 */

export { BLOCK_MARKS, blockChanges, type FailingState, newsOf, nextBlock } from "./blocking/block-state.ts";
export {
  type Failing,
  messageOf,
  type StepHealth,
  TRIES_MS,
  TRY_MS_MAX,
  tryDelayMs,
} from "./blocking/exhausted-steps.ts";
export { isLastRun, limitOf, owesAnyUndo, type RetryLimit, wouldUndo } from "./blocking/giving-up.ts";
export { type Resumption, resume, resumptionOf } from "./blocking/operator-try.ts";
export { diedOfReturned, outlivesReturned } from "./blocking/returned-failures.ts";
export { reactedStep } from "./blocking/spent-calls.ts";
export { CLEAN_UP_MS_DEFAULT } from "./clean-up/run-phases.ts";
export { needsDeploy } from "./contract/needs-deploy.ts";
export { parseChildError } from "./execution/child-outcome.ts";
export type { BeginStep } from "./execution/step-trace.ts";
export { type Outgoing, type OutgoingMessage, portableOutgoing } from "./host/outgoing.ts";
export type {
  ChildHost,
  DateWaitPort,
  Death,
  OpenedJournal,
  RunSlot,
  StepHost,
  StepReports,
} from "./host/step-host.ts";
export { isDyingOfCrashes } from "./journal/dying-cause.ts";
export { hasUsedSteps, type Message, parseJournal, setFields } from "./journal/journal.ts";
export { defaultCacheBytes, JournalCache } from "./journal/journal-cache.ts";
export type { JournalField } from "./journal/journal-fields.ts";
export { JournalIndex } from "./journal/journal-index.ts";
export { JournalWriter } from "./journal/journal-writer.ts";
export { MailboxReader } from "./journal/mailbox-reader.ts";
export { OpenCalls } from "./journal/open-calls.ts";
export { pageLength } from "./journal/page-size.ts";
export { type Activity, RunningNote } from "./journal/running-note.ts";
export type { PollRequest, Signals, Status, Suspension } from "./journal/step-commands.ts";
export { finalStepError, isDecision, restoredError } from "./journal/step-errors.ts";
export type { StepEnd } from "./journal/step-times.ts";
export { noteRetryTime } from "./repair/operator-changes.ts";
export { StepRun, type StepRunSource } from "./replay/step-run.ts";
export { lowestVersionMark, lowestVersionOf, withoutOffset } from "./state/workflow-version.ts";
export { AdvanceMark } from "./versions/advance-mark.ts";
export { asFailing, replayErrorBlocks } from "./versions/block-run.ts";
export { DeclinedJobs } from "./versions/declined-jobs.ts";
export { KnownMismatches } from "./versions/known-mismatches.ts";
export { errorMismatch, STARTED_AS_WORKFLOW } from "./versions/mismatch.ts";
