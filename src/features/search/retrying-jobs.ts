/**
 * Finds the jobs that wait for a retry through the retry index, so the cost does not depend on how many others wait.
 *
 * The index also lists jobs that have moved on, so each entry is checked against its job.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { retryIndexKey } from "../../transition/store/keys.ts";
import { bytesReply, listOf, numberReply } from "../command/command-reply.ts";
import { QueueKeys, type QueuePlace } from "../command/queue-keys.ts";
import { readServerNow } from "../command/server-clock.ts";
import { type JobSummary, readCandidate } from "./job-summary.ts";
import { withStepFailures } from "./workflow-steps.ts";

/** A count checks up to this many entries whose backoff goes on, and as many whose backoff has ended. */
const CHECKED_MAX = 200;

/** Of more entries, it checks this many evenly spaced runs, including the first and the last. */
const RUNS = 5;

/** Some entries of the index, which stand for `size` of them. */
export interface RetrySample {
  readonly ids: readonly string[];
  readonly size: number;
}

/** Counts the jobs that wait for their own retry or a step's. It costs one command if nothing has failed lately. */
export async function countRetryingJobs(engine: Engine, queue: string): Promise<number> {
  const counts = (await sampleRetryIndex({ engine, queue })).map(async (sample) => {
    const count = (await readSampledJobs({ engine, queue }, sample)).filter(({ isRetrying }) => isRetrying).length;
    return count === 0 ? 0 : Math.ceil((count * sample.size) / sample.ids.length);
  });
  return (await Promise.all(counts)).reduce((sum, count) => sum + count, 0);
}

/** Samples the whole index, or the entries whose backoff has not ended before the past server time `since`. */
export async function sampleRetryIndex(source: QueuePlace, since?: number): Promise<RetrySample[]> {
  const { engine, queue } = source;
  const key = retryIndexKey(new QueueKeys(queue).base);
  const size = numberReply(await engine.command(["ZCARD", key]));
  if (size === 0) return [];
  const countUpTo = async (score: string) =>
    Math.min(size, numberReply(await engine.command(["ZCOUNT", key, "-inf", score])));
  const ended = await countUpTo(String(await readServerNow(engine)));
  const first = since === undefined ? 0 : Math.min(ended, await countUpTo(`(${since}`));
  // Apart, because most entries of the first part are usually outdated, and hardly any of the second.
  return await Promise.all([sampleAmong(source, first, ended - first), sampleAmong(source, ended, size - ended)]);
}

/** Reads the jobs of a sample that still exist, with the failures of their steps. */
export async function readSampledJobs(source: QueuePlace, { ids }: RetrySample): Promise<JobSummary[]> {
  const keys = new QueueKeys(source.queue);
  const found = await Promise.all(ids.map((id) => readCandidate(source.engine, keys, id)));
  const { candidates } = await withStepFailures(
    source,
    found.filter((each) => each !== undefined),
  );
  return candidates.map(({ job }) => job);
}

/** Samples the `size` entries from rank `first` on. */
async function sampleAmong({ engine, queue }: QueuePlace, first: number, size: number): Promise<RetrySample> {
  if (size === 0) return { ids: [], size };
  const key = retryIndexKey(new QueueKeys(queue).base);
  const length = size <= CHECKED_MAX ? size : CHECKED_MAX / RUNS;
  const offsets =
    size === length ? [0] : Array.from({ length: RUNS }, (_, run) => (run * (size - length)) / (RUNS - 1));
  const runs = offsets.map(async (offset) => {
    const start = first + Math.floor(offset);
    return listOf(await engine.command(["ZRANGE", key, `${start}`, `${start + length - 1}`]));
  });
  return { ids: (await Promise.all(runs)).flat().map((id) => bytesReply(id)), size };
}
