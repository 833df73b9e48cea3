/**
 * Filters job lists by age.
 *
 * Lists are not sorted by age and the scan is bounded, so a page may be short or empty before the end. Its cursor
 * resumes after the last job examined.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { readServerNow } from "../../features/command/server-clock.ts";
import type { StoredJob } from "../../features/job/job.ts";

/** Maximum jobs examined per page. */
const SCANNED_MAX = 10_000;

/** A page of a list. */
interface JobPart {
  readonly jobs: readonly StoredJob[];
  readonly cursor: string | undefined;
}

/** Age limits in ms; `undefined` means unbounded. */
export interface AgeRange {
  readonly olderThan: number | undefined;
  readonly newerThan: number | undefined;
}

/**
 * Builds an age filter using the server clock. Age counts from the finish time of dead and completed jobs, otherwise
 * from creation. Without bounds, returns `undefined` and makes no server call.
 */
export async function isOfAge(engine: Engine, range: AgeRange): Promise<((job: StoredJob) => boolean) | undefined> {
  const { olderThan = 0, newerThan = Number.POSITIVE_INFINITY } = range;
  if (range.olderThan === undefined && range.newerThan === undefined) return undefined;
  const nowMs = await readServerNow(engine);
  return ({ finishedAt, createdAt }) => {
    const ageMs = nowMs - (finishedAt ?? createdAt).getTime();
    return ageMs >= olderThan && ageMs < newerThan;
  };
}

/** Search criteria. */
export interface AgedRequest {
  readonly limit: number;
  readonly cursor: string | undefined;
  /** `undefined` matches every job. */
  readonly isWanted: ((job: StoredJob) => boolean) | undefined;
}

/** Scans a list until it finds `limit` jobs, examines {@link SCANNED_MAX} or reaches the end. */
export async function readAgedJobs(
  readPart: (part: { readonly limit: number; readonly cursor?: string }) => Promise<JobPart>,
  { limit, cursor: from, isWanted = () => true }: AgedRequest,
): Promise<JobPart> {
  const jobs: StoredJob[] = [];
  let cursor = from;
  let scanned = 0;
  do {
    // Fetch only as many as needed, so the cursor never skips a match.
    const size = limit - jobs.length;
    const part = await readPart({ limit: size, ...(cursor === undefined ? {} : { cursor }) });
    jobs.push(...part.jobs.filter(isWanted));
    cursor = part.cursor;
    scanned += size;
  } while (cursor !== undefined && jobs.length < limit && scanned < SCANNED_MAX);
  return { jobs, cursor };
}
