/**
 * Applies a job's timeout to the outside code that runs before and after its handler: codecs and schemas.
 */

import type { Clock } from "../../../core/engine/ports.ts";
import { beforeTimeout } from "../../../core/support/timeout-after.ts";
import { EchoMQError } from "../../../protocol/errors.ts";

/** Returns the outcome of `work`, or rejects with `job_timeout` after `timeoutMs`; 0 for no limit. */
export async function withinTimeout<Value>(
  clock: Clock,
  work: PromiseLike<Value>,
  timeoutMs: number,
  what: string,
): Promise<Value> {
  const outcome = Promise.resolve(work);
  if (timeoutMs === 0 || (await beforeTimeout(clock, outcome, timeoutMs))) return await outcome;
  throw new EchoMQError("job_timeout", `${what} took longer than the job's timeout of ${timeoutMs} ms`, {
    details: { timeoutMs },
  });
}
