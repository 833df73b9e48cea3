/**
 * Groups the jobs that are blocked or wait for a retry, and recent dead jobs, by cause. A cancellation is no failure.
 */

import { readEach } from "../../../features/command/job-place.ts";
import type { QueueCore } from "../../../features/queue/queue.ts";
import { CONTEXT } from "../../../features/queue/queue-context.ts";
import { sampleBlockedIds, totalOf } from "../../../features/recovery/retry/blocked-jobs.ts";
import { readCandidate } from "../../../features/search/job-summary.ts";
import { readLatestFailures } from "../../../features/search/latest-failures.ts";
import { searchRetryIndex } from "../../../features/search/search-jobs.ts";
import { failureOf, groupByCause } from "../failure-cause.ts";
import type { QueueSample } from "../sampler.ts";
import { endpoint, OPTIONAL_TEXT, type Services } from "./endpoint.ts";
import { samplesOf } from "./overview.ts";

const QUEUES_MAX = 20;
const JOBS_MAX = 2000;
const GROUPS_MAX = 100;

/** How many job names, steps and error codes a group lists. */
const LISTED_MAX = 3;

/** One kind of failed job. */
interface Kind {
  readonly countOf: (sample: QueueSample) => number;
  /** How many of those another kind shows. */
  readonly elsewhereOf?: (sample: QueueSample) => number;
  readonly read: (queue: QueueCore, limit: number) => ReturnType<typeof readLatestFailures>;
}

const DEAD: Kind = {
  countOf: ({ counts }) => counts.dead,
  read: (queue, limit) => readLatestFailures(queue[CONTEXT], limit),
};

const RETRYING: Kind = {
  countOf: ({ trouble }) => trouble.retryingCount,
  elsewhereOf: ({ blocked }) => blocked.failing,
  async read(queue, limit) {
    const { jobs, cursor } = await searchRetryIndex(queue[CONTEXT], {}, { limit });
    return {
      jobs: jobs.filter(({ blocked }) => blocked === undefined),
      hasMore: cursor !== undefined,
      cancelledCount: 0,
    };
  },
};

const BLOCKED: Kind = {
  countOf: ({ blocked }) => totalOf(blocked),
  async read(queue, limit) {
    const { engine, keys } = queue[CONTEXT];
    const { ids, size } = await sampleBlockedIds(engine, queue.name, limit);
    const found = await readEach(ids, (id) => readCandidate(engine, keys, id));
    const jobs = found.flatMap((each) => (each?.job.blocked === undefined ? [] : [each.job]));
    return { jobs, hasMore: size > ids.length, cancelledCount: 0 };
  },
};

/** Examines the latest failed jobs of the queues that have the most. */
export const failures = endpoint({ queue: OPTIONAL_TEXT }, async (services, input) => {
  const samples = await samplesOf(services, input.queue);
  const [dead, retrying, blocked] = await Promise.all([
    groupsOf(services, samples, DEAD),
    groupsOf(services, samples, RETRYING),
    groupsOf(services, samples, BLOCKED),
  ]);
  return { ...dead, retrying, blocked };
});

async function groupsOf({ directory, redactor }: Services, samples: QueueSample[], kind: Kind) {
  const { countOf, elsewhereOf = () => 0, read } = kind;
  const failing = samples.filter((sample) => countOf(sample) > 0).sort((a, b) => countOf(b) - countOf(a));
  const chosen = failing.slice(0, QUEUES_MAX);
  const limit = Math.min(1000, Math.floor(JOBS_MAX / chosen.length));
  const groups = [];
  let examined = 0;
  let unexamined = failing.slice(QUEUES_MAX).reduce((sum, sample) => sum + countOf(sample), 0);
  for (const sample of chosen) {
    const { jobs, hasMore, cancelledCount } = await read(await directory.get(sample.name), limit);
    examined += jobs.length;
    if (hasMore) unexamined += Math.max(0, countOf(sample) - elsewhereOf(sample) - cancelledCount - jobs.length);
    // A redacted message already includes its code.
    const coded = jobs.filter(({ blocked }) => !redactor.isActive && !redactor.hidesChild(blocked));
    const codes = new Map(coded.map(({ id, errorCode }) => [id, errorCode]));
    const shown = jobs.map((job) => redactor.summary(job)).map((job) => ({ ...job, error: failureOf(job) }));
    for (const [cause, members] of groupByCause(shown)) {
      const [latest] = members;
      if (latest === undefined) continue;
      const tried = members.filter(({ blocked }) => blocked?.stopped === undefined);
      const dueTimes = tried.flatMap(
        ({ blocked, retryingStep, dueAt }) => blocked?.retryAt ?? retryingStep?.dueAt ?? dueAt ?? [],
      );
      groups.push({
        queue: sample.name,
        cause,
        count: members.length,
        stoppedCount: members.length - tried.length,
        names: distinct(members.map(({ name }) => name)),
        steps: distinct(members.map(({ blocked, retryingStep }) => blocked?.expected ?? retryingStep?.name)),
        codes: distinct(members.map(({ id }) => codes.get(id)).filter((code) => code !== "step_failed")),
        nextAttemptAt: dueTimes.length === 0 ? undefined : Math.min(...dueTimes),
        latest,
      });
    }
  }
  return {
    examined,
    total: examined + unexamined,
    groupCount: groups.length,
    groups: groups.sort((a, b) => b.count - a.count).slice(0, GROUPS_MAX),
  };
}

function distinct(values: readonly (string | undefined)[]): string[] {
  return [...new Set(values.filter((value) => value !== undefined))].slice(0, LISTED_MAX);
}
