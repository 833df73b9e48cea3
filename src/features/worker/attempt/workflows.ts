/**
 * The interface through which the runner of plain jobs reaches workflows.
 *
 * Any handler may call a step, so a worker cannot tell in advance which jobs are workflows. The runner asks
 * {@link Workflows} at the few points where one behaves differently. For a plain job, each answer is "carry on".
 */

import type { EchoMQError } from "../../../protocol/errors.ts";
import type { StepHost } from "../../steps/host/step-host.ts";
import type { Attempt } from "./attempt.ts";
import type { Failure } from "./settlement.ts";

/** The workflows of one worker. A method whose name begins with `take` returns whether it will end the attempt. */
export interface Workflows {
  /** Tells a job with steps of its cancellation, and gives it time to clean up. */
  cancel(attempt: Attempt, reason: EchoMQError): void;
  /** After a codec error, returns further tries to decode the data. `undefined` if the job cannot have steps yet. */
  decodeAgain(attempt: Attempt, error: unknown): Promise<unknown> | undefined;
  /** Takes a workflow whose data cannot be decoded or, with `isInvalid`, fails its schema. */
  takeUnusableData(attempt: Attempt, error: unknown, isInvalid: boolean): boolean;
  /** Takes a job that the handler may not match, or whose tries may be over. If it can run, `carryOn` gets it back. */
  takeDeclined(attempt: Attempt, carryOn: (attempt: Attempt) => void): boolean;
  /**
   * Finds out whether a job on the last of its attempts dies if it fails. `carryOn` gets it back if that takes a read.
   */
  takeSpent(attempt: Attempt, carryOn: (attempt: Attempt) => void): boolean;
  /** Takes a failed attempt of a job that must not die of it: a workflow that errors block, or a job that one calls. */
  takeFailure(attempt: Attempt, failure: Failure): boolean;
  /** Keeps the messages that a folder has lost from the successor of a job that dies of that. */
  dropDamagedMessages(attempt: Attempt): Promise<void>;
  /** Creates the worker's side of the steps that a sandbox runs. */
  hostOf(attempt: Attempt): StepHost;
}
