/** Searches a queue's jobs. Each request handles one page, so none runs long and any process can serve the next. */

import * as v from "valibot";
import type { QueueCore } from "../../../features/queue/queue.ts";
import { CONTEXT } from "../../../features/queue/queue-context.ts";
import { CLEAN_UP_STATES, WAIT_KINDS } from "../../../features/search/job-filter.ts";
import type { JobSummary } from "../../../features/search/job-summary.ts";
import { countByStep } from "../../../features/search/step-counts.ts";
import { countWaits } from "../../../features/search/wait-counts.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { BATCH_JOBS } from "../counted-jobs.ts";
import { inGroup } from "../failure-group.ts";
import { SHOWN_STATES, searchShown } from "../shown-states.ts";
import { WorkTimeReader } from "../work-time.ts";
import {
  assertTagSearchable,
  assertUnredacted,
  type InputOf,
  OPTIONAL_TEXT,
  queueEndpoint,
  type Services,
  WHOLE,
} from "./endpoint.ts";

const PAGE_JOBS = 50;

/** The search budget of the counts by step, and how many of them are shown. */
const STEP_COUNT_BUDGET = 2000;
const STEP_COUNTS_MAX = 20;

/** How many scheduled jobs the counts by kind of wait examine. */
const WAIT_COUNT_JOBS = 2000;

export const FILTER = {
  state: v.exactOptional(v.picklist(SHOWN_STATES)),
  id: OPTIONAL_TEXT,
  name: OPTIONAL_TEXT,
  lane: OPTIONAL_TEXT,
  tag: OPTIONAL_TEXT,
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
  dueBy: v.exactOptional(WHOLE),
  cursor: OPTIONAL_TEXT,
};

/** A filter on redacted text would reveal it. */
export function assertSearchable(filter: InputOf<typeof FILTER>, services: Services): void {
  assertTagSearchable(services, filter.tag);
  if (filter.payload !== undefined) assertUnredacted(services, "Payload search");
  if (filter.error !== undefined && services.redactor.isActive)
    throw new EchoMQError("forbidden", "Error search is not available while error messages are redacted.");
}

type Search = InputOf<typeof FILTER> & { readonly limit: number; readonly end?: "first" | "last" };

export async function search(queue: QueueCore, { cause, cursor, limit, end, ...filter }: Search, services: Services) {
  assertSearchable(filter, services);
  const page = await searchShown(queue, filter, { limit, cursor, from: end });
  const found = (await withShownError(queue, { ...filter, cause }, services)?.(page.jobs)) ?? page.jobs;
  return { ...page, jobs: found.map((job) => services.redactor.summary(job)) };
}

/** Selects the jobs in the Failures page's group `cause`, if given. A search for an `error` skips hidden ones. */
export function withShownError(
  queue: QueueCore,
  { cause, error, state }: Partial<Record<"cause" | "error" | "state", string | undefined>>,
  { redactor }: Services,
) {
  if ((cause ?? error) === undefined) return undefined;
  return async (found: JobSummary[]): Promise<JobSummary[]> => {
    const shown = found.filter((job) => error === undefined || !redactor.hidesChild(job.blocked));
    return cause === undefined ? shown : await inGroup(queue[CONTEXT], shown, { cause, state }, redactor);
  };
}

/** One page. Finished jobs are listed newest first, others in queue order. */
export const jobs = queueEndpoint(FILTER, async (queue, input, services) => {
  const page = await search(queue, { ...input, limit: input.cause === undefined ? PAGE_JOBS : BATCH_JOBS }, services);
  const times = new WorkTimeReader(services.engine);
  const timed = [];
  for (const job of page.jobs) timed.push({ ...job, durationMs: await times.read(queue.name, job) });
  return { ...page, jobs: timed };
});

/** How many scheduled jobs have each kind of wait. */
export const waitCounts = queueEndpoint({}, (queue) => countWaits(queue[CONTEXT], WAIT_COUNT_JOBS));

/** How many unfinished workflows are at each step. */
export const stepCounts = queueEndpoint({}, async (queue, _, { engine }) => {
  const { counts, isPartial } = await countByStep(engine, queue, STEP_COUNT_BUDGET);
  return {
    rows: counts.slice(0, STEP_COUNTS_MAX),
    isPartial: isPartial || counts.length > STEP_COUNTS_MAX,
    isEstimate: isPartial,
  };
});
