/** Lists the jobs that a bulk action would change, and says what else it would do. It changes nothing. */

import * as v from "valibot";
import { isUnfinished, type JobPlace, keyOf, readEach, readFields } from "../../../features/command/job-place.ts";
import { readServerNow } from "../../../features/command/server-clock.ts";
import { Consequences } from "../../../features/job/consequences.ts";
import type { QueueCore } from "../../../features/queue/queue.ts";
import { CONTEXT } from "../../../features/queue/queue-context.ts";
import { applyToJobs } from "../../../features/search/bulk-actions.ts";
import { cancelJobs } from "../../../features/search/cancel-jobs.ts";
import { inCancelOrder, type Target } from "../../../features/search/cancel-targets.ts";
import { ImpliedMatches } from "../../../features/search/implied-matches.ts";
import type { JobFilter } from "../../../features/search/job-filter.ts";
import type { JobSummary } from "../../../features/search/job-summary.ts";
import { findOwed } from "../../../features/search/owed-jobs.ts";
import { type Match, MatchSelector, markPlain } from "../../../features/search/plain-jobs.ts";
import { scanPage } from "../../../features/search/search-jobs.ts";
import { textOf } from "../../../protocol/bytes.ts";
import { readAffected } from "../affected-jobs.ts";
import { type BulkChange, CANCELLED_JOBS_MAX } from "../counted-jobs.ts";
import { digest } from "../facts.ts";
import { variantsOf } from "../failure-group.ts";
import { jobFilterOf } from "../shown-states.ts";
import {
  CHANGE,
  CHOICES,
  checkScope,
  countReasons,
  filterOf,
  readEntries,
  readMatches,
  SCOPE,
  type Scope,
  type SkipReason,
} from "./bulk-scope.ts";
import { FORCE, OPTIONAL_TEXT, OPTIONAL_WHOLE, queueEndpoint, type Services, warned } from "./endpoint.ts";
import { search, withShownError } from "./job-lists.ts";

const PAGE_JOBS = 1000;

/** What a dry run has found. */
interface Found {
  readonly change: BulkChange;
  readonly countedAt: number;
  /** The latest creation or finish time of a match. */
  readonly time: number;
  /** In the order in which the action must take them. */
  readonly jobs: readonly Pick<Match, "id" | "finishedAt" | "isPlain">[];
  /** As without `force`. */
  readonly skips: ReadonlyMap<string, SkipReason>;
  readonly force: boolean | undefined;
}

/** The action takes `until` as it is, or a part of its `jobs` at a time, and goes no further than those. */
async function replyOf(queue: QueueCore, found: Found, services: Services) {
  const { change, countedAt, time, jobs, skips, force } = found;
  const skipped = new Map(skips.entries().filter(([, reason]) => !(force && reason === "undo_owed")));
  const entries = await readEntries(
    queue[CONTEXT],
    jobs.filter(({ id }) => !skipped.has(id)),
    found,
  );
  const related = jobs.flatMap(({ id, isPlain }) => (entries.has(id) && !isPlain ? { id, queueName: queue.name } : []));
  return {
    count: entries.size,
    until: { time, countedAt, jobs: [...entries.values()] },
    skipped: countReasons(skipped.values()),
    /** How many jobs depend on `force`. */
    owing: countReasons(skips.values()).undo_owed ?? 0,
    affected: await shownAffected(services, change, related),
  };
}

/** A job in a queue that the dashboard leaves out is counted, but not named. */
async function shownAffected({ engine, directory }: Services, change: BulkChange, jobs: readonly JobPlace[]) {
  const distinct = new Map((await readAffected(engine, change, jobs)).map((job) => [job.kind + keyOf(job), job]));
  return await readEach([...distinct.values()], async ({ kind, ...job }) => {
    if (!directory.isShown(job.queueName)) return { kind, id: digest(job), queue: undefined, lane: undefined };
    const [lane] = await readFields(engine, job, "group");
    return { kind, id: job.id, queue: job.queueName, lane: lane && textOf(lane) };
  });
}

/** One page of matches, or the selected jobs. Finished jobs are in the order in which they ended. */
async function readPage(
  queue: QueueCore,
  { cursor, change, ...scope }: Scope & { readonly cursor: string | undefined; readonly change: BulkChange },
  services: Services,
): Promise<{ jobs: Match[]; cursor?: string | undefined; variants?: ReturnType<typeof variantsOf> }> {
  const { ids, cause, ...filter } = scope;
  if (ids !== undefined) {
    const jobs = await readMatches(queue, ids, { scope, change }, services);
    return { jobs: jobs.sort((a, b) => (a.finishedAt ?? 0) - (b.finishedAt ?? 0) || (a.id < b.id ? -1 : 1)) };
  }
  // An ordered lane is emptied from the back, and filled from the front.
  const from = change === "remove" ? "last" : "first";
  if ((cause ?? filter.error) === undefined && filter.state !== "retrying")
    return await scanPage(new MatchSelector(queue[CONTEXT], jobFilterOf(filter)), { limit: PAGE_JOBS, cursor, from });
  const page = await search(queue, { ...scope, ...(cursor && { cursor }), limit: PAGE_JOBS, end: from }, services);
  const variants = cause === undefined ? [] : variantsOf(page.jobs);
  return { jobs: await markPlain(queue[CONTEXT], page.jobs), cursor: page.cursor, variants };
}

/** Whether the action takes a job only with the option `suspended`. */
function needsSuspended(job: Match, change: BulkChange, { retrying, blocked }: JobFilter): boolean {
  if (change === "promote") return job.isSuspended === true && retrying !== true && blocked !== true;
  return change === "remove" && job.isWorkflow === true && isUnfinished(job.state);
}

/**
 * One page of a retry, promotion or removal. Without a `change`, it lists every match. Later pages pass on the first
 * one's `countedAt`, so that the count ends although jobs keep arriving.
 */
export const count = queueEndpoint(
  { ...SCOPE, ...CHOICES, change: v.exactOptional(CHANGE), cursor: OPTIONAL_TEXT, countedAt: OPTIONAL_WHOLE },
  async (queue, { change: wanted, messages, force, suspended, cursor, countedAt: first, ...scope }, services) => {
    checkScope(scope, wanted, services);
    const change = wanted ?? "remove";
    const countedAt = first ?? (await readServerNow(services.engine));
    const time = Math.min(scope.until ?? countedAt, countedAt);
    const page = await readPage(queue, { ...scope, until: time, cursor, change }, services);
    const filter = filterOf(scope, change);
    // A retrying job that is pending is due already.
    const matches = page.jobs.filter(({ state }) => wanted !== "promote" || state === "scheduled");
    const workflows = new Set(matches.filter((job) => wanted && needsSuspended(job, change, filter)));
    const jobs = matches.filter((job) => suspended === true || !workflows.has(job));
    const skips = new Map<string, SkipReason>();
    const consequences = new Consequences();
    const onSkip = ({ id, reason }: { id: string; reason: SkipReason }) => void skips.set(id, reason);
    const own = { retry: { onSkip, messages }, remove: { onSkip }, promote: {} }[change];
    const options = { dryRun: true, suspended: true, ...own };
    if (wanted) await applyToJobs(queue[CONTEXT], `${wanted}Jobs`, { filter, found: jobs, options, consequences });
    return {
      ...(await replyOf(queue, { change, countedAt, time, jobs, skips, force }, services)),
      suspended: workflows.size,
      consequences: consequences.list(),
      variants: page.variants ?? [],
      cursor: page.cursor,
    };
  },
);

/** A whole cancellation in one queue. `depths` has each job's number of ancestors, so that parents can go first. */
export const cancelCount = queueEndpoint({ ...SCOPE, force: FORCE }, async (queue, { force, ...scope }, services) => {
  checkScope(scope, "cancel", services);
  const context = queue[CONTEXT];
  const countedAt = await readServerNow(services.engine);
  const time = Math.min(scope.until ?? countedAt, countedAt);
  const { ids, cause, ...shown } = scope;
  const filter = ids === undefined ? { ...jobFilterOf(shown), until: time } : filterOf(scope, "cancel");
  const implied = await ImpliedMatches.forAction(context, filter);
  const variants: ReturnType<typeof variantsOf> = [];
  const inScope = withShownError(queue, scope, services);
  const wantedAmong = async (candidates: JobSummary[]) => {
    const wanted = (await inScope?.(candidates)) ?? candidates;
    if (cause !== undefined) variants.push(...variantsOf(wanted.map((job) => services.redactor.summary(job))));
    return wanted;
  };
  const found = ids && (await readMatches(queue, ids, { scope, change: "cancel" }, services));
  const targets: Target[] = [];
  const ended: JobPlace[] = [];
  await cancelJobs(
    context,
    filter,
    { dryRun: true, force: true, limit: CANCELLED_JOBS_MAX },
    {
      implied,
      wantedAmong: inScope && wantedAmong,
      ...(found && { found }),
      onFound(stopped, marked) {
        targets.push(...stopped);
        ended.push(...marked.slice(0, Math.max(0, CANCELLED_JOBS_MAX - ended.length)));
      },
    },
  );
  const ordered = await inCancelOrder(context, targets);
  // Whether one of them has finished is read with its entry.
  const jobs = [...ordered, ...ended.map(({ id }) => ({ id, finishedAt: 0 }))].slice(0, CANCELLED_JOBS_MAX);
  const owed = [...targets.filter(({ isOwed }) => isOwed), ...(await findOwed(services.engine, ended))];
  const skips = new Map(owed.map(({ id }) => [id, "undo_owed"] as const));
  const reply = await replyOf(queue, { change: "cancel", countedAt, time, jobs, skips, force }, services);
  const depths = new Map(ordered.map(({ id, ancestors }) => [id, ancestors.length]));
  return {
    ...reply,
    /** `null` for a job that is dead or ending, which is only marked. */
    depths: reply.until.jobs.map((entry) => depths.get(entry) ?? null),
    isCut: jobs.length === CANCELLED_JOBS_MAX,
    variants,
    ...warned(implied.warning === undefined ? [] : [implied.warning]),
  };
});
