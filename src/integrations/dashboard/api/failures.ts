/** Groups all dead jobs by cause, and a sample of those that are blocked or wait for a retry. */

import { readEach } from "../../../features/command/job-place.ts";
import type { QueueCore } from "../../../features/queue/queue.ts";
import { CONTEXT } from "../../../features/queue/queue-context.ts";
import { sampleBlockedIds, totalOf } from "../../../features/recovery/retry/blocked-jobs.ts";
import { type JobSummary, readCandidate } from "../../../features/search/job-summary.ts";
import { searchRetryIndex } from "../../../features/search/search-jobs.ts";
import { jobCountOf, mergeTallies, type Tally, tallyOf } from "../failure-tally.ts";
import type { QueueSample } from "../sampler.ts";
import { endpoint, OPTIONAL_TEXT, type Services } from "./endpoint.ts";
import { samplesOf } from "./overview.ts";

/** The bounds of a sample. */
const QUEUES_MAX = 20;
const JOBS_MAX = 2000;

const GROUPS_MAX = 100;

/** A kind of job whose error changes with each attempt, so that it must be read again for every request. */
interface Kind {
  readonly countOf: (sample: QueueSample) => number;
  /** How many of those another kind shows. */
  readonly elsewhereOf?: (sample: QueueSample) => number;
  readonly read: (queue: QueueCore, limit: number) => Promise<{ jobs: JobSummary[]; hasMore: boolean }>;
}

/** One queue's failed jobs of one kind. */
interface Found {
  readonly queue: string;
  readonly tallies: readonly Tally[];
  /** How many jobs are in no tally. */
  readonly leftOut: number;
}

const RETRYING: Kind = {
  countOf: ({ trouble }) => trouble.retryingCount,
  elsewhereOf: ({ blocked }) => blocked.failing,
  async read(queue, limit) {
    const { jobs, cursor } = await searchRetryIndex(queue[CONTEXT], {}, { limit });
    return { jobs: jobs.filter(({ blocked }) => blocked === undefined), hasMore: cursor !== undefined };
  },
};

const BLOCKED: Kind = {
  countOf: ({ blocked }) => totalOf(blocked),
  async read(queue, limit) {
    const { engine, keys } = queue[CONTEXT];
    const { ids, size } = await sampleBlockedIds(engine, queue.name, limit);
    const found = await readEach(ids, (id) => readCandidate(engine, keys, id));
    const jobs = found.flatMap((each) => (each?.job.blocked === undefined ? [] : [each.job]));
    return { jobs, hasMore: size > ids.length };
  },
};

/** The groups of one queue or of all. While `isCounting`, each request reads more of the dead jobs. */
export const failures = endpoint({ queue: OPTIONAL_TEXT }, async (services, input) => {
  const samples = await samplesOf(services, input.queue);
  const [dead, retrying, blocked] = await Promise.all([
    countDead(services, samples),
    sample(services, samples, RETRYING),
    sample(services, samples, BLOCKED),
  ]);
  return { ...dead, retrying, blocked };
});

/** Small queues come first, so that they do not wait for a large one. */
async function countDead({ census, sampler }: Services, samples: readonly QueueSample[]) {
  census.keepOnly((name) => Boolean(sampler.samples.get(name)?.counts.dead));
  const failing = samples.filter(({ counts }) => counts.dead > 0).sort((a, b) => a.counts.dead - b.counts.dead);
  const counts = await census.count(failing.map(({ name }) => name));
  const found = counts.map(({ tallies, size, ungrouped, isCounting }, at) => {
    const { name, counts: known } = failing[at] as QueueSample;
    return { queue: name, tallies, leftOut: ungrouped + (isCounting ? Math.max(0, known.dead - size) : 0) };
  });
  return { ...groupsOf(found), isCounting: counts.some(({ isCounting }) => isCounting) };
}

/** Examines the latest failed jobs of the queues that have the most. */
async function sample({ directory, redactor }: Services, samples: readonly QueueSample[], kind: Kind) {
  const { countOf, elsewhereOf = () => 0, read } = kind;
  const failing = samples.filter((each) => countOf(each) > 0).sort((a, b) => countOf(b) - countOf(a));
  const limit = Math.min(1000, Math.floor(JOBS_MAX / Math.min(QUEUES_MAX, failing.length)));
  const found: Found[] = [];
  for (const [at, each] of failing.entries()) {
    const { jobs, hasMore } =
      at < QUEUES_MAX ? await read(await directory.get(each.name), limit) : { jobs: [], hasMore: true };
    found.push({
      queue: each.name,
      tallies: mergeTallies(jobs.map((job) => tallyOf(job, redactor))),
      leftOut: hasMore ? Math.max(0, countOf(each) - elsewhereOf(each) - jobs.length) : 0,
    });
  }
  return groupsOf(found);
}

/** A group `mayHaveMore` jobs than its count, which its actions would reach too, if its queue has jobs in no group. */
function groupsOf(found: readonly Found[]) {
  const groups = found.flatMap(({ queue, tallies, leftOut }) =>
    tallies.map((tally) => ({ ...tally, queue, mayHaveMore: leftOut > 0 })),
  );
  const examined = jobCountOf(groups);
  return {
    examined,
    total: found.reduce((sum, { leftOut }) => sum + leftOut, examined),
    groupCount: groups.length,
    groups: groups.sort((a, b) => b.count - a.count).slice(0, GROUPS_MAX),
  };
}
