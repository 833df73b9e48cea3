/**
 * The interface through which the runner of plain jobs reaches workflows.
 *
 * Any handler may call a step, so a worker cannot tell in advance which jobs are workflows. The runner asks
 * {@link Workflows} at the few points where one behaves differently. For a plain job, each answer is "carry on".
 */

import type { Reply } from "../../../core/engine/engine.ts";
import type { EchoMQError } from "../../../protocol/errors.ts";
import type { StepHost } from "../../steps/hosting.ts";
import type { Attempt } from "./attempt.ts";
import type { Failure } from "./settlement.ts";

/** The reply of `SREAD` that came with a claim, and the client time at which that claim was sent. */
export interface ClaimedJournal {
  readonly reply: Reply;
  readonly sentAt: number;
}

/**
 * The workflows of one worker (workflow/workflow-runner.ts). A method whose name begins with `take` returns whether it
 * will end the attempt.
 */
export interface Workflows {
  /** Keeps the journal that came with a job's claim. */
  keepJournal(attempt: Attempt, journal: ClaimedJournal): void;
  /** Records that the server has steps of a job. */
  noteSteps(attempt: Attempt): void;
  /** Passes on that a message for a leased job has arrived. */
  noteMessage(attempt: Attempt): void;
  /** Tells a job with steps of its cancellation, and gives it time to clean up. */
  cancel(attempt: Attempt, reason: EchoMQError): void;
  /** After a codec error, returns further tries to decode the data. `undefined` if the job cannot have steps yet. */
  decodeAgain(attempt: Attempt, error: unknown): Promise<unknown> | undefined;
  /** Takes a workflow whose data cannot be decoded or, with `isInvalid`, fails its schema. */
  takeUnusableData(attempt: Attempt, error: unknown, isInvalid: boolean): boolean;
  /** Checks a job that the handler may not match, or whose tries may be over. Resolves to whether it has ended it. */
  checkIfDeclined(attempt: Attempt): Promise<boolean> | undefined;
  /** Finds out whether a job on the last of its attempts dies if it fails. Returns the read, if that takes one. */
  readIfLast(attempt: Attempt): Promise<void> | undefined;
  /** Takes a failed attempt of a job that must not die of it: a workflow that errors block, or a job that one calls. */
  takeFailure(attempt: Attempt, failure: Failure): boolean;
  /** Keeps the messages that a folder has lost from the successor of a job that dies of that. */
  dropDamagedMessages(attempt: Attempt): Promise<void>;
  /** Warns if a job ends with unread messages. Call it before the settlement is sent, which may delete them. */
  warnOfUnread(attempt: Attempt): void;
  /** Creates the worker's side of the steps that a sandbox runs. */
  hostOf(attempt: Attempt): StepHost;
}
