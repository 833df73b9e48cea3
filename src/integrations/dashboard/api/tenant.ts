/** Counts and lists one tenant's jobs in every queue. Each request examines a bounded number of jobs. */

import * as v from "valibot";
import type { TenantJobs } from "../../../features/across/tenant-jobs.ts";
import { isUnfinished, readEach } from "../../../features/command/job-place.ts";
import { LISTED_STATES, type ListedState } from "../../../features/command/state-names.ts";
import type { QueueCore } from "../../../features/queue/queue.ts";
import type { JobSummary } from "../../../features/search/job-summary.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";
import { showsHistory } from "../past-jobs.ts";
import { COUNTED_QUEUES_MAX, isLanePaused, pauseFacts, shownQueues, TENANT, tenantIn } from "../tenant-scope.ts";
import { BUDGET, PAGE_JOBS, parsePlace, READ_COST } from "./all-queues.ts";
import { endpoint, OPTIONAL_TEXT, type Services } from "./endpoint.ts";
import { explainUnlessDamaged, shownReasons } from "./job-details.ts";

type Group = "waiting" | "running" | "stuck" | "finished";

/** The states in which the jobs of each list can be. `open` lists every group but the finished jobs. */
const LISTS = {
  open: LISTED_STATES.filter((state) => state !== "completed"),
  waiting: ["pending", "scheduled", "awaiting_children"],
  running: ["active"],
  stuck: ["pending", "scheduled", "dead"],
  finished: ["completed", "dead"],
} satisfies Record<Group | "open", readonly ListedState[]>;

type List = keyof typeof LISTS;

/** A count stops here in each search, whose page can have no more. */
const COUNTED_JOBS_MAX = 1000;

/** Where the next page starts: a queue, and the cursor of that queue's search. */
const PLACE = v.tuple([v.string(), v.nullish(v.string())]);

/** A stuck job is blocked, waits for a retry, or is dead and may still owe a refund. */
function groupOf({ state, blocked, isRetrying, cleanUp, isOwed }: JobSummary): Group {
  if (state === "active") return "running";
  if (isUnfinished(state)) return blocked !== undefined || isRetrying ? "stuck" : "waiting";
  return state === "dead" && (cleanUp === "failed" || isOwed === true) ? "stuck" : "finished";
}

/** The jobs in memory by queue and group, and the pauses that hold them. It leaves out queues with nothing to say. */
export const tenant = endpoint(TENANT, async (services, input) => {
  const queues = await shownQueues(services);
  const jobs = tenantIn(services, input, queues);
  const counted = queues.slice(0, COUNTED_QUEUES_MAX);
  const share = { jobs, ...input, budget: BUDGET / counted.length };
  const rows = await readEach(counted, (queue) => countIn(queue, share).catch((error) => unreadRow(queue, error)));
  const pausedIn = rows.filter((row) => row.isLanePaused).map(({ queue }) => queue);
  return {
    rows: rows.filter(
      (row) => row.isPartial || row.isLanePaused || Object.values(row.counts).some((count) => count > 0),
    ),
    queues: queues.map(({ name }) => name),
    uncountedQueues: queues.length - counted.length,
    /** Whether the store can have queues that this dashboard leaves out. */
    isRestricted: services.options.queues !== undefined,
    /** Where the actions of this page store their receipts. */
    home: rows.find(({ error }) => error === undefined)?.queue,
    seen: pauseFacts(pausedIn),
  };
});

/** The tenant in one queue. */
export interface QueueRow {
  readonly queue: string;
  readonly counts: Record<Group, number>;
  /** Whether the counts are only lower bounds. */
  readonly isPartial: boolean;
  readonly isPaused: boolean;
  readonly isLanePaused: boolean;
  /** Why the queue could not be read. */
  readonly error?: string;
}

const noJobs = () => ({ waiting: 0, running: 0, stuck: 0, finished: 0 });

async function countIn(
  queue: QueueCore,
  { jobs, tag, lane, budget }: { jobs: TenantJobs; tag?: string; lane?: string; budget: number },
): Promise<QueueRow> {
  const overview = await queue.getOverview();
  const states = LISTED_STATES.filter((state) => overview.counts[state] > 0);
  // A tag has one index. A lane's search scans each state, and a long one must not use up the budget of the others.
  const searches = tag === undefined || states.length === 0 ? states : [states];
  const counts = noJobs();
  let isPartial = false;
  for (const state of searches) {
    const bounds = { limit: COUNTED_JOBS_MAX, budget: Math.ceil(budget / searches.length) };
    const page = await jobs.page(queue, { state }, { ...bounds, source: "memory" });
    for (const job of page.jobs) counts[groupOf(job)] += 1;
    isPartial ||= page.cursor !== undefined;
  }
  const pauses = { isPaused: overview.isPaused, isLanePaused: await isLanePaused(queue, lane) };
  return { queue: queue.name, counts, isPartial, ...pauses };
}

/** A queue on a lost cluster primary must not hide the others. */
function unreadRow(queue: QueueCore, error: unknown): QueueRow {
  const pauses = { isPaused: false, isLanePaused: false };
  return { queue: queue.name, counts: noJobs(), isPartial: true, ...pauses, error: unreadReason(error) };
}

/** Rethrows an error that is not about one queue. */
function unreadReason(error: unknown): string {
  if (!isEchoMQError(error) || /^(?:invalid|history)_/.test(error.code)) throw error;
  return error.message;
}

/** One page of a list, queue by queue. It has a `cursor` while any job is unexamined, and can then be empty. */
export const tenantJobs = endpoint(
  { ...TENANT, list: v.picklist(Object.keys(LISTS) as List[]), cursor: OPTIONAL_TEXT },
  async (services, { list, cursor, ...input }) => {
    const queues = await shownQueues(services);
    const jobs = tenantIn(services, input, queues);
    const [first, start] = cursor === undefined ? [""] : parsePlace(PLACE, cursor);
    const rows: Awaited<ReturnType<typeof shownJob>>[] = [];
    const unread: string[] = [];
    let budget = BUDGET;
    /** Adds the rows of one search, and returns its cursor. */
    async function readPage(queue: QueueCore, from: string | undefined): Promise<string | undefined> {
      const isPast = list === "finished" && (await showsHistory(services, queue.name));
      const page = await jobs.page(
        queue,
        { state: LISTS[list] },
        {
          cursor: from,
          limit: PAGE_JOBS - rows.length,
          from: list === "finished" ? "last" : "first",
          ...(!isPast && { source: "memory" }),
        },
      );
      budget -= Math.max(READ_COST, page.scanned);
      const listed = page.jobs.filter((job) => isIn(list, job));
      rows.push(...(await readEach(listed, (job) => shownJob(services, queue, job))));
      return page.cursor;
    }
    for (const queue of queues.filter(({ name }) => name >= first)) {
      let next = (queue.name === first && start) || undefined;
      do {
        if (rows.length >= PAGE_JOBS || budget <= 0)
          return { rows, unread, cursor: JSON.stringify([queue.name, next]) };
        next = await readPage(queue, next).catch((error: unknown) => {
          budget -= READ_COST;
          return void unread.push(`${queue.name}: ${unreadReason(error)}`);
        });
      } while (next !== undefined);
    }
    return { rows, unread, cursor: undefined };
  },
);

/** The list of finished jobs keeps the stuck dead ones, because no other list has those that have left memory. */
function isIn(list: List, job: JobSummary): boolean {
  return list === "finished" || (list === "open" ? groupOf(job) !== "finished" : groupOf(job) === list);
}

/** Adds why an unfinished job is in its state, in the words of its own page. */
async function shownJob(services: Services, queue: QueueCore, job: JobSummary) {
  const explanation = isUnfinished(job.state) ? await explainUnlessDamaged(queue, job.id) : undefined;
  const { reasons = [], pauses = [] } = explanation ? await shownReasons(explanation, queue.name, services) : {};
  const reason = explanation?.damage ?? [...reasons, ...pauses].map(({ text }) => text).join(" ");
  return { ...services.redactor.summary(job), queue: queue.name, reason };
}
