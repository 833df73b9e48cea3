/** The entry file for reading a job's steps from outside its run. `StepCommands` also has the commands that write. */

export { isBlocked, readBlock } from "./blocking/block-state.ts";
export { failingOf, isBlocking } from "./blocking/exhausted-steps.ts";
export { currentStep } from "./execution/current-step.ts";
export { cancelMarksOf } from "./journal/cancel-marks.ts";
export { byClaim } from "./journal/inbox.ts";
export { hasLostSteps, readIntactJournal } from "./journal/intact-journal.ts";
export {
  byStart,
  counterOf,
  entryField,
  hasReturned,
  hasUndos,
  internalName,
  isOver,
  isUnreadableJournal,
  mayNeedUndo,
  OVER,
  owesUndo,
  parseEntry,
  publicName,
  type StepJournal,
} from "./journal/journal.ts";
export { FIELD, PREFIX } from "./journal/journal-fields.ts";
export { readEntries, readJournal, readOutline, withOutlineReader } from "./journal/journal-reader.ts";
export { openFailure } from "./journal/sealed-fields.ts";
export { readOwnChildren, StepCommands, type StoredJournal } from "./journal/step-commands.ts";
export {
  awaitsRetry,
  type FunctionEntry,
  openRateLimit,
  type StepChild,
  type StepEntry,
  type StepError,
  type StepFailure,
  type StepKind,
  type StepState,
} from "./journal/step-entry.ts";
export type { WorkTimes } from "./journal/step-times.ts";
export { type CancelForecast, forecastCancel, isCommitInDoubt, type UndoFate } from "./operator/cancel-forecast.ts";
export {
  type CurrentStep,
  childrenIn,
  currentSteps,
  JOURNALS_AT_ONCE,
  type RetryingStep,
  readCalledJobs,
  readCurrentSteps,
} from "./operator/current-steps.ts";
export { type Decision, decidedWaits } from "./operator/decided-waits.ts";
export { listSteps, readSteps, type StepInfo } from "./operator/read-steps.ts";
export { type LiveStep, readActivity, withRunning } from "./operator/running-steps.ts";
export { isSuspended, withoutWorkflows } from "./operator/suspended-jobs.ts";
export { retryTimesOf } from "./repair/operator-changes.ts";
export { hasStale, isStale, readReopening } from "./repair/reopen-state.ts";
export { mayHaveRolledBack } from "./repair/retry-changes.ts";
