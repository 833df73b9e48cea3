/** Tells whether an error that outlasts a job's attempts leaves it waiting, instead of making it dead. */

import { isCalled } from "../../job/stored-options.ts";
import type { Attempt } from "../attempt/attempt.ts";
import type { WorkerSettings } from "./worker-settings.ts";

/**
 * A workflow's own setting decides. Without one, it blocks if it has been blocked before, so that rolling back a deploy
 * does not undo it, or if a workflow that blocks has called it. The `attempts` of a called plain job are a decision.
 */
export function blocksIfExhausted(
  { claimed, run, workflow }: Attempt,
  { workflows }: Pick<WorkerSettings, "workflows">,
  attempts: number | undefined = run.overrides.attempts,
): boolean {
  const declared = workflows?.(claimed.name);
  if (declared?.ifExhausted !== undefined) return declared.ifExhausted === "block";
  return (
    workflow?.wasBlocked === true || (isCalled(claimed.opts) && (declared !== undefined || attempts === undefined))
  );
}
