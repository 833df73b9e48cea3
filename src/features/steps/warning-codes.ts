/** The warnings about likely mistakes in a workflow, which the worker option `silenceWarnings` turns off. */

export const WARNING_CODES = [
  "unversioned_workflow",
  "unawaited_step",
  "step_inside_permit",
  "undeclared_message",
  "invalid_message",
  "repeated_transform",
  "dropped_member",
] as const;

/**
 * A likely mistake in a workflow.
 *
 * - `unversioned_workflow`: a step starts, and the handler has not called `step.version`.
 * - `unawaited_step`: a handler returns, and nothing has awaited one of its steps or `step.version`.
 * - `step_inside_permit`: a step starts inside a `Limiter`'s concurrency permit, which is not held across steps.
 * - `undeclared_message`: a step waits for a message that the queue's definition does not declare, or for a pattern.
 * - `invalid_message`: a wait takes a message that fails its schema.
 * - `repeated_transform`: a job's schema changes its own output, so `job.data` cannot be passed on.
 * - `dropped_member`: `step.restart` or `job.updateData` drops a stored member that the schema has stripped.
 */
export type WarningCode = (typeof WARNING_CODES)[number];

export function isWarningCode(value: unknown): value is WarningCode {
  return WARNING_CODES.includes(value as WarningCode);
}
