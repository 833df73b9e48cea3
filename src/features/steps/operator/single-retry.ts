/** Retries the one job that a caller has named, and warns of what that means for the messages of its key. */

import type { RetryOutcome, RetryRequest } from "../../job/job-arguments.ts";
import { type RetriedQueue, warnOfHeld } from "../messages/held-retries.ts";
import { MessageOrder } from "../messages/message-order.ts";
import { retryFromStep } from "./retry-from-step.ts";

/** Unlike a bulk retry, it goes ahead if later messages have passed the job's. */
export async function retrySingle(source: RetriedQueue, id: string, request: RetryRequest): Promise<RetryOutcome> {
  const { engine, queue, logger } = source;
  const { outOfOrder } = await new MessageOrder(engine, queue).arrange([id]);
  const outcome = await retryFromStep(engine, { id, queueName: queue }, request);
  if (outcome !== "ok") return outcome;
  if (outOfOrder.length > 0 && request.cleanUp !== true)
    logger.warn(`Retried job ${id} may handle its messages after later ones of its jobId.`, { queue, id });
  await warnOfHeld(source, [id]);
  return outcome;
}
