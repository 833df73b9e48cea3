/**
 * The order in which a bulk action takes jobs out of lanes that workers are serving.
 *
 * Waiting jobs go from the back, and the job that blocks a lane goes last. So the action never lets a match start, and
 * no match of an ordered lane runs after an earlier one was dropped. For the same reason, a job that waits for another
 * one's deduplication ID or `jobId` goes first of all.
 */

import { bytesOf } from "../../protocol/bytes.ts";
import { laneKey } from "../../transition/store/keys.ts";
import { readEach, readFields } from "../command/job-place.ts";
import { Lanes } from "../command/lane-commands.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import type { ScanSource } from "./job-selector.ts";
import type { Match } from "./plain-jobs.ts";

/**
 * The matches that an action holds in order to sort them. Beyond that, it keeps only those whose order protects
 * something, such as the jobs of an ordered lane that is not halted.
 */
export const HELD_JOBS_MAX = 20_000;

const LANES_PER_CALL = 100;

/** Returns those of the jobs' lanes that are ordered. */
export async function orderedLanesOf(
  { engine, queue }: ScanSource,
  jobs: readonly Match[],
): Promise<ReadonlySet<string | undefined>> {
  const lanes = [...new Set(jobs.flatMap(({ lane }) => lane ?? []))];
  const ordered = new Set<string>();
  while (lanes.length > 0) {
    const some = lanes.splice(0, LANES_PER_CALL);
    for (const [at, { isOrdered }] of (await new Lanes(engine).counts(queue, some)).entries())
      if (isOrdered) ordered.add(some[at] ?? "");
  }
  return ordered;
}

/** Returns the jobs that wait for a job, then those that wait in a lane, last first, and then the others in order. */
export async function backToFront<Job extends Match>(
  { engine, queue }: ScanSource,
  jobs: readonly Job[],
): Promise<Job[]> {
  const keys = new QueueKeys(queue);
  // Ranks would shift with every claim.
  const places = await readEach(jobs, async (job) => {
    const { id, state, lane, isPlain } = job;
    const mayFollow = state === "scheduled" && !isPlain;
    const [follows] = mayFollow ? await readFields(engine, { id, queueName: queue }, "follows") : [];
    if (follows !== undefined) return { job, score: Number.MAX_VALUE };
    const isInLane = state === "pending" && lane !== undefined;
    return { job, score: isInLane ? await engine.command(["ZSCORE", laneKey(keys.base, bytesOf(lane)), id]) : null };
  });
  const waiting = places.filter(({ score }) => score !== null);
  waiting.sort((a, b) => Number(b.score) - Number(a.score) || (a.job.id < b.job.id ? 1 : -1));
  return [...waiting, ...places.filter(({ score }) => score === null)].map(({ job }) => job);
}
