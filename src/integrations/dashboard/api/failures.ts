/** Groups all dead, blocked and retrying jobs by cause. */

import { totalOf } from "../../../features/recovery/retry/blocked-jobs.ts";
import { type Count, jobCountOf } from "../failure-tally.ts";
import type { QueueSample } from "../sampler.ts";
import { endpoint, OPTIONAL_TEXT } from "./endpoint.ts";
import { samplesOf } from "./overview.ts";

const GROUPS_MAX = 100;

/** The groups of one queue or of all. While `isCounting`, each request reads more of the jobs. */
export const failures = endpoint({ queue: OPTIONAL_TEXT }, async (services, input) => {
  const { census, sampler } = services;
  const samples = await samplesOf(services, input.queue);
  census.dead.keepOnly((name) => Boolean(sampler.samples.get(name)?.counts.dead));
  const [dead, retrying, blocked] = await Promise.all([
    groupsOf(census.dead, samples, ({ counts }) => counts.dead),
    groupsOf(census.retrying, samples, ({ trouble }) => trouble.retryingCount),
    groupsOf(census.blocked, samples, (sample) => totalOf(sample.blocked)),
  ]);
  return { ...dead, isCounting: dead.isCounting || retrying.isCounting || blocked.isCounting, retrying, blocked };
});

/**
 * Small queues come first, so that they do not wait for a large one. A group `mayHaveMore` jobs than its count, which
 * its actions would reach too, if its queue has jobs in no group.
 */
async function groupsOf(
  census: { count(names: readonly string[]): Promise<Count[]> },
  samples: readonly QueueSample[],
  expectedOf: (sample: QueueSample) => number,
) {
  const failing = samples.filter((sample) => expectedOf(sample) > 0).sort((a, b) => expectedOf(a) - expectedOf(b));
  const counts = await census.count(failing.map(({ name }) => name));
  const found = counts.map(({ tallies, size, ungrouped, isWhole }, at) => {
    const sample = failing[at] as QueueSample;
    const leftOut = ungrouped + (isWhole ? 0 : Math.max(0, expectedOf(sample) - size));
    const shared = { queue: sample.name, mayHaveMore: leftOut > 0 };
    return { leftOut, groups: tallies.map((tally) => ({ ...tally, ...shared, cause: tally.cause.join("") })) };
  });
  const groups = found.flatMap((each) => each.groups);
  const examined = jobCountOf(groups);
  return {
    examined,
    total: found.reduce((sum, { leftOut }) => sum + leftOut, examined),
    groupCount: groups.length,
    groups: groups.sort((a, b) => b.count - a.count || a.cause.localeCompare(b.cause)).slice(0, GROUPS_MAX),
    isWhole: counts.every(({ isWhole }) => isWhole),
    isCounting: counts.some(({ isCounting }) => isCounting),
  };
}
