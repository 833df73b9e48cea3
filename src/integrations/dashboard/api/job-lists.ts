/**
 * Search and bulk actions. Each request handles one page and the browser continues with the cursor, so no request runs
 * long and any instance behind a load balancer can serve the next one.
 */

import * as v from "valibot";
import { findId } from "../../../features/command/id-lookup.ts";
import { CLEANED_STATES } from "../../../features/command/operator-commands.ts";
import { QueueKeys } from "../../../features/command/queue-keys.ts";
import { readServerNow } from "../../../features/command/server-clock.ts";
import { LISTED_STATES } from "../../../features/command/state-names.ts";
import type { QueueCore } from "../../../features/queue/queue.ts";
import { CONTEXT, type QueueContext } from "../../../features/queue/queue-context.ts";
import { applyToJobs } from "../../../features/search/bulk-actions.ts";
import { CLEAN_UP_STATES, WAIT_KINDS } from "../../../features/search/job-filter.ts";
import { type JobSummary, readCandidate } from "../../../features/search/job-summary.ts";
import { backToFront } from "../../../features/search/lane-order.ts";
import { assertValues } from "../../../features/search/missing-values.ts";
import { countByStep } from "../../../features/search/step-counts.ts";
import { countWaits } from "../../../features/search/wait-counts.ts";
import type { RetrySkip, RetrySkipReason } from "../../../features/steps/operator/retry-skips.ts";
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

/** The search budget of the counts by step, and how many of them are shown. */
const STEP_COUNT_BUDGET = 2000;
const STEP_COUNTS_MAX = 20;

/** How many scheduled jobs the counts by kind of wait examine. */
const WAIT_COUNT_JOBS = 2000;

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
  waitKind: v.exactOptional(v.picklist(WAIT_KINDS)),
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
  { cause, cursor, limit, end, ...filter }: InputOf<typeof FILTER> & { limit: number; end?: "first" | "last" },
  services: Services,
) {
  assertSearchable(filter, services);
  const from = end ?? (filter.state === "dead" || filter.state === "completed" ? "last" : "first");
  const page = await queue.searchJobs(filter, { limit, from, ...(cursor === undefined ? {} : { cursor }) });
  const shown = page.jobs.map((job) => services.redactor.summary(job));
  return { ...page, jobs: shown.filter((job) => cause === undefined || hasCause(job.error, cause)) };
}

/** One page. Finished jobs are listed newest first, others in queue order. */
export const jobs = queueEndpoint(FILTER, (queue, input, services) =>
  search(queue, { ...input, limit: input.cause === undefined ? PAGE_JOBS : BATCH_JOBS }, services),
);

/** How many scheduled jobs have each kind of wait. */
export const waitCounts = queueEndpoint({}, (queue) => countWaits(queue[CONTEXT], WAIT_COUNT_JOBS));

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
  async (queue, { change, limit, ids, suspended = false, ...input }, services) => {
    const { cause: _, cursor: __, ...filter } = input;
    if (change === "remove") assertValues(input, ["cause"]);
    // An ordered lane is emptied from the back, and filled from the front.
    const end = change === "remove" ? "last" : "first";
    const page = ids === undefined ? await search(queue, { ...input, end, limit: BATCH_JOBS }, services) : undefined;
    const found = page?.jobs ?? (await readSelected(queue, ids ?? [])).filter(({ state }) => state === filter.state);
    const skipped: Partial<Record<RetrySkipReason, number>> = {};
    const onSkip = ({ reason }: RetrySkip): void => {
      skipped[reason] = (skipped[reason] ?? 0) + 1;
    };
    const request = { filter, found, options: { limit, suspended, ...(change === "retry" && { onSkip }) } };
    const changed = limit === 0 ? 0 : await applyToJobs(contextOf(queue), `${change}Jobs`, request);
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
    const selected = ids && (await backToFront(contextOf(queue), await readSelected(queue, ids)));
    for (const each of selected?.map(({ id }) => ({ id })) ?? [filter])
      cancelled += await queue.cancelJobs(each, { reason: "Cancelled from the dashboard" });
    return { count: cancelled };
  },
);

/** Reads the selected jobs that still exist. Finished ones are in the order in which they ended. */
async function readSelected(queue: QueueCore, ids: readonly string[]): Promise<JobSummary[]> {
  const context = contextOf(queue);
  const keys = new QueueKeys(queue.name);
  const read = async (id: string) => readCandidate(context.engine, keys, await findId(context.jobs, queue.name, id));
  const found = (await Promise.all(ids.map(read))).flatMap((each) => each?.job ?? []);
  return found.sort((a, b) => (a.finishedAt ?? 0) - (b.finishedAt ?? 0) || (a.id < b.id ? -1 : 1));
}

function contextOf(queue: object): QueueContext {
  return (queue as { [CONTEXT]: QueueContext })[CONTEXT];
}
