/**
 * Search and bulk actions. Each request handles one page and the browser continues with the cursor, so no request runs
 * long and any instance behind a load balancer can serve the next one.
 */

import * as v from "valibot";
import { CLEANED_STATES, type CleanedState } from "../../../features/command/operator-commands.ts";
import { readServerNow } from "../../../features/command/server-clock.ts";
import { LISTED_STATES } from "../../../features/command/state-names.ts";
import { discardJobs } from "../../../features/flow/job-actions.ts";
import type { QueueCore } from "../../../features/queue/queue.ts";
import { CLEAN_UP_STATES } from "../../../features/search/job-filter.ts";
import { countByStep } from "../../../features/search/step-counts.ts";
import { BulkRetry } from "../../../features/steps/operator/bulk-retry.ts";
import type { RetrySkip, RetrySkipReason } from "../../../features/steps/operator/retry-skips.ts";
import { withoutSuspended, withoutWorkflows } from "../../../features/steps/operator/suspended-jobs.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { hasCause } from "../failure-cause.ts";
import {
  assertUnredacted,
  type InputOf,
  OPTIONAL_TEXT,
  queueEndpoint,
  type Services,
  TEXT,
  WHOLE,
} from "./endpoint.ts";

const PAGE_JOBS = 50;
const BATCH_JOBS = 200;

/** Jobs per server call. Removing the last job of a lane searches the whole ring. */
const CALL_JOBS = 20;

/** The search budget of the counts by step, and how many of them are shown. */
const STEP_COUNT_BUDGET = 2000;
const STEP_COUNTS_MAX = 20;

const FILTER = {
  state: v.exactOptional(v.picklist(LISTED_STATES)),
  id: OPTIONAL_TEXT,
  name: OPTIONAL_TEXT,
  lane: OPTIONAL_TEXT,
  error: OPTIONAL_TEXT,
  payload: OPTIONAL_TEXT,
  cause: OPTIONAL_TEXT,
  blocked: v.exactOptional(v.boolean()),
  retrying: v.exactOptional(v.boolean()),
  step: OPTIONAL_TEXT,
  waitsFor: OPTIONAL_TEXT,
  cleanUp: v.exactOptional(v.picklist(CLEAN_UP_STATES)),
  since: v.exactOptional(WHOLE),
  until: v.exactOptional(WHOLE),
  cursor: OPTIONAL_TEXT,
};

/** A filter on redacted text would reveal it. */
function assertSearchable(filter: InputOf<typeof FILTER>, services: Services): void {
  if (filter.payload !== undefined) assertUnredacted(services, "Payload search");
  if (filter.error !== undefined && services.redactor.isActive)
    throw new EchoMQError("forbidden", "Error search is not available while error messages are redacted.");
}

async function search(
  queue: QueueCore,
  { cause, cursor, limit, ...filter }: InputOf<typeof FILTER> & { limit: number },
  services: Services,
) {
  assertSearchable(filter, services);
  const from = filter.state === "dead" || filter.state === "completed" ? "last" : "first";
  const page = await queue.searchJobs(filter, { limit, from, ...(cursor === undefined ? {} : { cursor }) });
  const shown = page.jobs.map((job) => services.redactor.summary(job));
  return { ...page, jobs: shown.filter((job) => cause === undefined || hasCause(job.error, cause)) };
}

/** One page. Finished jobs are listed newest first, others in queue order. */
export const jobs = queueEndpoint(FILTER, (queue, input, services) =>
  search(queue, { ...input, limit: input.cause === undefined ? PAGE_JOBS : BATCH_JOBS }, services),
);

/** How many unfinished workflows are at each step. */
export const stepCounts = queueEndpoint({}, async (queue, _, { engine }) => {
  const { counts, isPartial } = await countByStep(engine, queue, STEP_COUNT_BUDGET);
  return { rows: counts.slice(0, STEP_COUNTS_MAX), isPartial: isPartial || counts.length > STEP_COUNTS_MAX };
});

/**
 * Counts matches for a confirmation, and how many of them are suspended at a step. Passing `until` on to the action
 * protects jobs that arrive afterwards.
 */
export const count = {
  isFresh: true,
  ...queueEndpoint(FILTER, async (queue, input, services) => {
    const until = Math.min(input.until ?? Number.POSITIVE_INFINITY, await readServerNow(services.engine));
    if (input.state !== undefined && input.state !== "scheduled" && Object.keys(input).length === 1) {
      const { counts } = await queue.getOverview();
      return { count: counts[input.state], suspended: 0, cursor: undefined, until };
    }
    const { jobs: found, cursor } = await search(queue, { ...input, until, limit: 1000 }, services);
    return { count: found.length, suspended: found.filter((job) => job.isSuspended).length, cursor, until };
  }),
};

/**
 * Changes the given jobs, or the next batch of matches. Never changes more than `limit`, and skips workflows
 * in progress unless `suspended` is set. `skipped` counts by reason the jobs that a retry has left alone.
 */
export const bulk = queueEndpoint(
  {
    ...FILTER,
    state: v.picklist(CLEANED_STATES),
    change: v.picklist(["retry", "promote", "remove"]),
    limit: WHOLE,
    suspended: v.exactOptional(v.boolean()),
    ids: v.exactOptional(v.pipe(v.array(TEXT), v.maxLength(BATCH_JOBS))),
  },
  async (queue, { change, limit, ids, suspended, ...filter }, services) => {
    const page = ids === undefined ? await search(queue, { ...filter, limit: BATCH_JOBS }, services) : undefined;
    const found = ids ?? page?.jobs.map(({ id }) => id) ?? [];
    const withoutSpared = () =>
      change === "promote"
        ? withoutSuspended(services.engine, queue.name, found)
        : withoutWorkflows(services.engine, queue.name, filter.state, found);
    const chosen = (suspended ? found : await withoutSpared()).slice(0, limit);
    const skipped: Partial<Record<RetrySkipReason, number>> = {};
    const onSkip = ({ reason }: RetrySkip): void => {
      skipped[reason] = (skipped[reason] ?? 0) + 1;
    };
    const target = { queue, engine: services.engine, onSkip, spares: !suspended };
    let changed = 0;
    while (chosen.length > 0) changed += await apply(target, change, filter.state, chosen.splice(0, CALL_JOBS));
    return { count: changed, ...(Object.keys(skipped).length > 0 && { skipped }), cursor: page?.cursor };
  },
);

const { cause: _cause, cursor: _cursor, ...CANCEL_FILTER } = FILTER;

/** Counts the jobs that {@link cancelJobs} would cancel. Passing `until` on protects jobs that arrive afterwards. */
export const cancelCount = {
  isFresh: true,
  ...queueEndpoint(CANCEL_FILTER, async (queue, filter, services) => {
    assertSearchable(filter, services);
    const until = Math.min(filter.until ?? Number.POSITIVE_INFINITY, await readServerNow(services.engine));
    return { count: await queue.cancelJobs({ ...filter, until }, { dryRun: true }), until };
  }),
};

/** Cancels the given jobs or all matches. It takes one request, because pages would miss jobs that move. */
export const cancelJobs = queueEndpoint(
  { ...CANCEL_FILTER, ids: v.exactOptional(v.pipe(v.array(TEXT), v.maxLength(BATCH_JOBS))) },
  async (queue, { ids, ...filter }, services) => {
    assertSearchable(filter, services);
    let cancelled = 0;
    for (const each of ids?.map((id) => ({ id })) ?? [filter])
      cancelled += await queue.cancelJobs(each, { reason: "Cancelled from the dashboard" });
    return { count: cancelled };
  },
);

/** The server checks each job's state, so one that has moved since it was listed is left alone. */
async function apply(
  {
    queue,
    engine,
    onSkip,
    spares,
  }: { queue: QueueCore; engine: Services["engine"]; onSkip: (skip: RetrySkip) => void; spares: boolean },
  change: string,
  state: CleanedState,
  ids: string[],
): Promise<number> {
  if (change === "remove") return await discardJobs(engine, queue.name, state, ids, spares);
  if (change === "retry") {
    const retry = new BulkRetry(engine, queue.name, { onSkip });
    return (await retry.add(ids)) + (await retry.finish());
  }
  return (await Promise.all(ids.map((id) => queue.promote(id)))).filter((outcome) => outcome === "ok").length;
}
