/** Lists the latest dead jobs, without those that died of a cancellation and left nothing to undo. */

import { cancelledIndexKey } from "../../transition/store/keys.ts";
import { readScoredPage } from "../command/id-page.ts";
import { readEach } from "../command/job-place.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { readMarks } from "../job/job-marks.ts";
import type { ScanSource } from "./job-scan.ts";
import { type JobSummary, readCandidate } from "./job-summary.ts";

/** The most cancelled jobs that a call looks past: twice what default retention keeps. */
const CANCELLED_MAX = 20_000;

/** Reads up to `limit` jobs. `cancelledCount` is the number of dead jobs that are known to be no failures. */
export async function readLatestFailures(
  { engine, queue: queueName }: ScanSource,
  limit: number,
): Promise<{ jobs: JobSummary[]; hasMore: boolean; cancelledCount: number }> {
  const keys = new QueueKeys(queueName);
  const latest = (key: string, count: number) =>
    readScoredPage(engine, { key, cursor: undefined, limit: count, ascending: false });
  const indexed = new Map(
    (await latest(cancelledIndexKey(keys.base), CANCELLED_MAX)).map(({ id, score }) => [id, score]),
  );
  const others = (await latest(keys.dead, indexed.size + limit + 1)).filter(
    ({ id, score }) => indexed.get(id) !== score,
  );
  const read = await readEach(others.slice(0, limit), async ({ id }) => {
    const job = (await readCandidate(engine, keys, id))?.job;
    // Earlier releases do not write the index.
    const cancel = job?.isCancelled ? (await readMarks(engine, { id, queueName })).stopCause : undefined;
    const isFailure = cancel !== "requested" || job?.cleanUp === "failed";
    return job?.state === "dead" && isFailure ? [job] : [];
  });
  const jobs = read.flat();
  return { jobs, hasMore: others.length > limit, cancelledCount: indexed.size + read.length - jobs.length };
}
