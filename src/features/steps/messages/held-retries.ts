/** Reports retried jobs that wait for another job of their key, which may be one that never ends. */

import type { Engine } from "../../../core/engine/engine.ts";
import type { Logger } from "../../../core/engine/ports.ts";
import { quote } from "../../../protocol/quote.ts";
import { readEach, readFields } from "../../command/job-place.ts";
import { aliasText } from "../../deduplication/dedup-name.ts";

/** The queue of a retry. */
export interface RetriedQueue {
  readonly engine: Engine;
  readonly queue: string;
  readonly logger: Logger;
}

/**
 * Warns of the first such job among `ids`, and returns whether there was one. Never rejects: the retry has happened.
 */
export async function warnOfHeld({ engine, queue, logger }: RetriedQueue, ids: readonly string[]): Promise<boolean> {
  const read = (id: string) => readFields(engine, { id, queueName: queue }, "alias", "follows", "dedup");
  const jobs = await readEach(ids, read).catch(() => []);
  const at = jobs.findIndex(([alias, follows, dedup]) => alias !== undefined && follows !== undefined && dedup === "");
  if (at < 0) return false;
  const jobId = aliasText(jobs[at]?.[0] ?? "");
  const advice = "New messages may wait too. If that job does not end, cancel it to let the next one run.";
  logger.warn(`Retried job ${ids[at]} waits for the unfinished job ${quote(jobId)}. ${advice}`, {
    queue,
    id: ids[at],
    jobId,
  });
  return true;
}
