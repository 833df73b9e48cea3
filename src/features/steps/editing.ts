/** The entry file for changing a journal from outside its run: retrying the job, or completing a step by hand. */

export { applyToBlock } from "./blocking/block-state.ts";
export { asCommitted, lastRollbackOf } from "./journal/commits.ts";
export { type Change, entryChange, lastOrderOf, STEPS_BYTES_MAX } from "./journal/journal.ts";
export { OPERATOR_TRY } from "./journal/journal-fields.ts";
export { arrivalOf, storedMessageOf } from "./journal/returned-messages.ts";
export { invalidStep, resultTooLarge } from "./journal/step-errors.ts";
export { applyOperatorChanges, isTimed } from "./repair/operator-changes.ts";
export { reopenMarks } from "./repair/reopen-state.ts";
export { applyRetry, cancelSetbacks, hasFailedCleanUp, repeatsCleanUp, type Setback } from "./repair/retry-changes.ts";
export {
  discarded,
  discardRolledBack,
  isForRollback,
  isUndone,
  latest,
  type Named,
  NEVER,
  releaseFollowersOfUndos,
  type Updates,
  undoOf,
  wasUndoneAtDeath,
} from "./repair/retry-updates.ts";
