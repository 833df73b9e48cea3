/** Why a workflow is blocked, and the stored form of that (docs/protocol/steps.md). */

import { type Bytes, textOf } from "../../protocol/bytes.ts";

/** How a handler differs from the stored steps of a job. */
export interface Mismatch {
  /**
   * - `version`: the handler declares a lower version than the job needs, or none.
   * - `step`: it did not call a stored step.
   * - `error`: it threw before it reached a stored step.
   */
  readonly reason: "version" | "step" | "error";
  /** The stored step that it had to call next, and the step that it called instead. */
  readonly expected?: string | undefined;
  readonly called?: string | undefined;
  readonly message: string;
}

/** Why a workflow waits for code that matches its stored steps. */
export interface BlockedState extends Mismatch {
  /** When it was first blocked, and when it is tried next, in Unix ms. */
  readonly since: number;
  readonly retryAt: number;
}

/** Reads a job's field `blocked`. A finished job is not blocked, and a damaged field counts as absent. */
export function blockedOf(state: string | undefined, field: Bytes | undefined): BlockedState | undefined {
  if (field === undefined || state === "dead" || state === "completed") return undefined;
  try {
    const { reason, expected, called, message, since, retryAt } = JSON.parse(textOf(field)) as BlockedState;
    return typeof message === "string" ? { reason, expected, called, message, since, retryAt } : undefined;
  } catch {
    return undefined;
  }
}
