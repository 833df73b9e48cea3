/**
 * Search and bulk actions. Each request handles one page and the browser continues with the cursor, so no request runs
 * long and any instance behind a load balancer can serve the next one.
 */

import * as v from "valibot";
import { findId } from "../../../features/command/id-lookup.ts";
import { CLEANED_STATES } from "../../../features/command/operator-commands.ts";
import { readServerNow } from "../../../features/command/server-clock.ts";
import { counted } from "../../../features/health/queue-check.ts";
import { Consequences } from "../../../features/job/consequences.ts";
import { cancelWarnings, queuePauseWarnings } from "../../../features/queue/change-warnings.ts";
import type { QueueCore } from "../../../features/queue/queue.ts";
import { CONTEXT } from "../../../features/queue/queue-context.ts";
import type { RetrySkip } from "../../../features/recovery/retry/retry-skips.ts";
import { applyToJobs } from "../../../features/search/bulk-actions.ts";
import { cancelJobs as cancelMatches } from "../../../features/search/cancel-jobs.ts";
import { whileHalted } from "../../../features/search/halt-matches.ts";
import { ImpliedMatches } from "../../../features/search/implied-matches.ts";
import { CLEAN_UP_STATES, WAIT_KINDS } from "../../../features/search/job-filter.ts";
import { type JobSummary, readCandidate } from "../../../features/search/job-summary.ts";
import { backToFront } from "../../../features/search/lane-order.ts";
import { assertValues } from "../../../features/search/missing-values.ts";
import { type Match, MatchSelector, markPlain } from "../../../features/search/plain-jobs.ts";
import { scanPage } from "../../../features/search/search-jobs.ts";
import { countByStep } from "../../../features/search/step-counts.ts";
import type { RemovalSkip } from "../../../features/search/undo-guard.ts";
import { countWaits } from "../../../features/search/wait-counts.ts";
import { withStepFailures } from "../../../features/search/workflow-steps.ts";
import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import { BATCH_JOBS } from "../batch-jobs.ts";
import { inGroup } from "../failure-group.ts";
import { jobFilterOf, SHOWN_STATES, searchShown } from "../shown-states.ts";
import { WorkTimeReader } from "../work-time.ts";
import {
  assertTagSearchable,
  assertUnredacted,
  FORCE,
  type InputOf,
  MESSAGES,
  OPTIONAL_TEXT,
  partlyApplied,
  queueEndpoint,
  type Services,
  TEXT,
  WHOLE,
  warned,
} from "./endpoint.ts";

type Skip = RetrySkip | RemovalSkip;

const PAGE_JOBS = 50;

/** The search budget of the counts by step, and how many of them are shown. */
const STEP_COUNT_BUDGET = 2000;
const STEP_COUNTS_MAX = 20;

/** How many scheduled jobs the counts by kind of wait examine. */
const WAIT_COUNT_JOBS = 2000;

const IDS = v.exactOptional(v.pipe(v.array(TEXT), v.maxLength(BATCH_JOBS)));

const FILTER = {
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
function assertSearchable(filter: InputOf<typeof FILTER>, services: Services): void {
  assertTagSearchable(services, filter.tag);
  if (filter.payload !== undefined) assertUnredacted(services, "Payload search");
  if (filter.error !== undefined && services.redactor.isActive)
    throw new EchoMQError("forbidden", "Error search is not available while error messages are redacted.");
}

type Search = InputOf<typeof FILTER> & { readonly limit: number; readonly end?: "first" | "last" };

async function search(queue: QueueCore, { cause, cursor, limit, end, ...filter }: Search, services: Services) {
  assertSearchable(filter, services);
  const page = await searchShown(queue, filter, { limit, cursor, from: end });
  const found = (await withShownError(queue, { ...filter, cause }, services)?.(page.jobs)) ?? page.jobs;
  return { ...page, jobs: found.map((job) => services.redactor.summary(job)) };
}

/** The given jobs of a bulk action, or else its next batch of matches. */
async function readBatch(
  queue: QueueCore,
  { ids, ...input }: Omit<Search, "limit"> & { readonly ids: readonly string[] | undefined },
  services: Services,
): Promise<{ jobs: Match[]; cursor: string | undefined }> {
  const context = queue[CONTEXT];
  const { cause, cursor, end, ...filter } = input;
  if (ids !== undefined) return { jobs: await markPlain(context, await readSelected(queue, ids)), cursor: undefined };
  if ((cause ?? filter.error) !== undefined || filter.state === "retrying") {
    const page = await search(queue, { ...input, limit: BATCH_JOBS }, services);
    return { ...page, jobs: await markPlain(context, page.jobs) };
  }
  assertSearchable(filter, services);
  return await scanPage(new MatchSelector(context, jobFilterOf(filter)), { limit: BATCH_JOBS, cursor, from: end });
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

/**
 * Counts matches for a confirmation, and how many of them are suspended at a step or have `stopped` tries. Passing
 * `until` on to the action protects jobs that arrive afterwards.
 */
export const count = queueEndpoint(FILTER, async (queue, input, services) => {
  const until = Math.min(input.until ?? Number.POSITIVE_INFINITY, await readServerNow(services.engine));
  const { state } = input;
  if (state !== undefined && state !== "scheduled" && state !== "retrying" && Object.keys(input).length === 1) {
    const { counts } = await queue.getOverview();
    return { count: counts[state], suspended: 0, stopped: 0, cursor: undefined, until };
  }
  const { jobs: found, cursor } = await search(queue, { ...input, until, limit: 1000 }, services);
  const suspended = found.filter((job) => job.isSuspended).length;
  const stopped = found.filter((job) => job.blocked?.stopped !== undefined).length;
  return { count: found.length, suspended, stopped, cursor, until };
});

/**
 * Changes the given jobs, or the next batch of matches. Never changes more than `limit`, and skips workflows
 * in progress unless `suspended` is set. `skipped` counts by reason the jobs that a retry or removal has left alone.
 *
 * Retrying jobs can only be promoted. One that fails or is blocked again may come up in a later batch, and would lose a
 * second attempt. So the first batch returns `beganAt`, and later ones skip the jobs that have run since.
 */
export const bulk = queueEndpoint(
  {
    ...FILTER,
    state: v.picklist([...CLEANED_STATES, "retrying"]),
    beganAt: v.exactOptional(WHOLE),
    change: v.picklist(["retry", "promote", "remove"]),
    limit: WHOLE,
    messages: MESSAGES,
    force: FORCE,
    suspended: v.exactOptional(v.boolean()),
    ids: IDS,
  },
  async (queue, { change, limit, ids, suspended = false, messages, force, beganAt, ...input }, services) => {
    const { cause: _, cursor: __, ...shown } = input;
    const isRetrying = shown.state === "retrying";
    if (isRetrying && change !== "promote")
      throw new EchoMQError("invalid_option", "Retrying jobs can only be promoted.");
    const filter = { ...jobFilterOf(shown), state: shown.state === "retrying" ? "scheduled" : shown.state } as const;
    const isRetry = isRetrying || (change === "promote" && shown.blocked === true);
    const began = isRetry && { beganAt: beganAt ?? (await readServerNow(services.engine)) };
    if (change === "remove") assertValues(input, ["cause"]);
    // An ordered lane is emptied from the back, and filled from the front.
    const end = change === "remove" ? "last" : "first";
    const { skipped, onSkip } = countSkips();
    const own = { retry: { onSkip, messages }, remove: { onSkip, force }, promote: {} }[change];
    const changePage = async () => {
      const { jobs: listed, cursor } = await readBatch(queue, { ...input, end, ids }, services);
      const found = listed.filter(
        ({ state, startedAt = 0 }) => state === filter.state && (beganAt === undefined || startedAt < beganAt),
      );
      const request = { filter, found, options: { limit, suspended, ...own } };
      return { count: limit === 0 ? 0 : await applyToJobs(queue[CONTEXT], `${change}Jobs`, request), cursor };
    };
    const hasNextPage = (done: { count: number; cursor: string | undefined }) =>
      done.cursor !== undefined && done.count < limit;
    const halts = change === "remove" && ids === undefined;
    if (halts) assertSearchable(input, services);
    const page = await (halts ? whileHalted(queue[CONTEXT], filter, changePage, hasNextPage) : changePage());
    return {
      count: page.count,
      ...(Object.keys(skipped).length > 0 && { skipped }),
      ...began,
      cursor: page.cursor,
      ...warned(change === "remove" ? [] : await queuePauseWarnings(queue)),
    };
  },
);

function countSkips() {
  const skipped: Partial<Record<Skip["reason"], number>> = {};
  const onSkip = ({ reason }: Skip): void => {
    skipped[reason] = (skipped[reason] ?? 0) + 1;
  };
  return { skipped, onSkip };
}

/** What retrying or removing the given jobs, or the next batch of matches, would repeat, lose or skip. */
export const bulkPreview = queueEndpoint(
  {
    ...FILTER,
    state: v.picklist(CLEANED_STATES),
    change: v.picklist(["retry", "remove"]),
    messages: MESSAGES,
    ids: IDS,
  },
  async (queue, { change, ids, messages, ...input }, services) => {
    const page = await readBatch(queue, { ...input, end: "first", ids }, services);
    const found = page.jobs.filter(({ state }) => state === input.state);
    const consequences = new Consequences();
    const skips: Skip["reason"][] = [];
    const onSkip = ({ reason }: Skip) => skips.push(reason);
    const options = { dryRun: true, suspended: true, onSkip, ...(change === "retry" && { messages }) };
    await applyToJobs(queue[CONTEXT], `${change}Jobs`, {
      filter: { state: input.state },
      found,
      options,
      consequences,
    });
    return { consequences: consequences.list(), skips, cursor: page.cursor };
  },
);

const { cursor: _cursor, ...CANCEL_FILTER } = FILTER;

/** Selects the jobs in the Failures page's group `cause`, if given. A search for an `error` skips hidden ones. */
function withShownError(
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

/** Counts the jobs that {@link cancelJobs} would cancel. Passing `until` on protects jobs that arrive afterwards. */
export const cancelCount = queueEndpoint(CANCEL_FILTER, async (queue, { cause, ...filter }, services) => {
  assertSearchable(filter, services);
  const until = Math.min(filter.until ?? Number.POSITIVE_INFINITY, await readServerNow(services.engine));
  const { skipped, onSkip } = countSkips();
  const counts = await cancelMatches(
    queue[CONTEXT],
    { ...jobFilterOf(filter), until },
    { dryRun: true, onSkip },
    { wantedAmong: withShownError(queue, { ...filter, cause }, services) },
  );
  return { count: counts.cancelled, marked: counts.marked, until, ...warned(sparedWarnings(skipped.undo_owed)) };
});

/**
 * Cancels the given jobs or all matches. It takes one request, because pages would miss jobs that move. The count
 * includes the dead and ending jobs that it has marked.
 */
export const cancelJobs = queueEndpoint(
  { ...CANCEL_FILTER, ids: IDS },
  async (queue, { ids, cause, ...filter }, services) => {
    assertSearchable(filter, services);
    const wantedAmong = withShownError(queue, { ...filter, cause }, services);
    const { skipped, onSkip } = countSkips();
    const implied = ids ? undefined : await ImpliedMatches.forAction(queue[CONTEXT], jobFilterOf(filter));
    let cancelled = 0;
    const selected = ids && (await backToFront(queue[CONTEXT], await readSelected(queue, ids)));
    for (const each of selected?.map(({ id }) => ({ id })) ?? [jobFilterOf(filter)]) {
      let known = cancelled;
      const onProgress = (done: number): void => {
        known = cancelled + done;
      };
      const options = { reason: "Cancelled from the dashboard", onProgress, onSkip };
      const counts = await cancelMatches(queue[CONTEXT], each, options, { wantedAmong, implied }).catch(
        (error: unknown) => {
          if (known === 0 && isEchoMQError(error) && error.code.startsWith("invalid_")) throw error;
          const applied = known === 0 ? "Some jobs may have been" : `At least ${counted(known, "job")} had been`;
          throw partlyApplied(error, `${applied} cancelled before this error.`);
        },
      );
      cancelled += counts.cancelled + counts.marked;
    }
    const left = [...sparedWarnings(skipped.undo_owed), ...(implied?.warning === undefined ? [] : [implied.warning])];
    return { count: cancelled, ...warned([...left, ...(await cancelWarnings(queue, filter.lane))]) };
  },
);

function sparedWarnings(spared = 0): string[] {
  const advice = "To give one up, cancel it on its own page.";
  return spared === 0 ? [] : [`This spares ${counted(spared, "job")} that an undo or a shield has added. ${advice}`];
}

/** Reads the selected jobs that still exist. Finished ones are in the order in which they ended. */
async function readSelected(queue: QueueCore, ids: readonly string[]): Promise<JobSummary[]> {
  const context = queue[CONTEXT];
  const read = async (id: string) =>
    readCandidate(context.engine, context.keys, await findId(context.jobs, queue.name, id));
  const stored = (await Promise.all(ids.map(read))).filter((each) => each !== undefined);
  const found = (await withStepFailures(context, stored)).candidates.map(({ job }) => job);
  return found.sort((a, b) => (a.finishedAt ?? 0) - (b.finishedAt ?? 0) || (a.id < b.id ? -1 : 1));
}
