/** Pages through the jobs of all queues: state by state, and within a state by queue name. */

import * as v from "valibot";
import { isJobId } from "../../../features/deduplication/dedup-name.ts";
import type { QueueCore } from "../../../features/queue/queue.ts";
import type { JobSummary } from "../../../features/search/job-summary.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { ifWrongType } from "../damaged-keys.ts";
import { SHOWN_STATES, type ShownState, searchShown, shownCounts } from "../shown-states.ts";
import { assertTagSearchable, endpoint, OPTIONAL_TEXT, type Services } from "./endpoint.ts";
import { lookUpJob, type QueuedJob } from "./find-job.ts";
import { samplesOf } from "./overview.ts";

export const PAGE_JOBS = 50;

/** A request ends once it has examined this many jobs, even if it has found nothing. */
export const BUDGET = 10_000;

/** A request that has found the job with the exact ID only looks briefly for others. */
const BUDGET_AFTER_EXACT = 500;

/** What each read of a page costs at least. */
export const READ_COST = 25;

/** Where the next page starts: a state, a queue, and the cursor of that queue's search. */
const PLACE = v.tuple([v.picklist(SHOWN_STATES), v.string(), v.nullish(v.string())]);

/** The part of one queue's state that a scan reads next. */
export interface PageRequest<State> {
  readonly queue: QueueCore;
  readonly state: State;
  readonly cursor: string | undefined;
  /** How many more jobs the request may examine. */
  readonly budget: number;
  /** Redacts jobs, and keeps those that match the search text. */
  readonly select: (jobs: readonly JobSummary[]) => QueuedJob[];
}

interface Scan<State, Row> {
  readonly states: readonly State[];
  /** Text in the queue's name, the job's name or one of its IDs. Ignores case, unless it is a whole generated ID. */
  readonly search?: string | undefined;
  readonly cursor?: string | undefined;
  readonly readPage: (
    request: PageRequest<State>,
  ) => Promise<{ rows: Row[]; cursor: string | undefined; scanned: number }>;
  /** The rows for the jobs whose ID or custom ID is the search text. They come first, whatever their state. */
  readonly exactRows: (jobs: QueuedJob[]) => Promise<Row[]>;
}

/** Reads a cursor that is a JSON array. @throws EchoMQError `invalid_option`. */
export function parsePlace<Place>(schema: v.GenericSchema<unknown, Place>, cursor: string): Place {
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), schema), cursor);
  if (parsed.success) return parsed.output;
  throw new EchoMQError("invalid_option", "This page's address is not valid. Go back to the first page.");
}

/** Reads one page. It has a `cursor` while any job is unexamined, and can then be empty. */
export async function scanQueues<State extends ShownState, Row>(
  services: Services,
  { states, search = "", cursor, readPage, exactRows }: Scan<State, Row>,
): Promise<{ rows: Row[]; cursor: string | undefined }> {
  const text = search.trim();
  const part = text.toLowerCase();
  const exact = text === "" ? [] : await lookUpJob(services, { id: text, reach: "holder" });
  const rows = cursor === undefined ? await exactRows(exact) : [];
  if (isJobId(text)) return { rows, cursor: undefined };
  const exactIds = new Set(exact.map(({ id, queue }) => id + queue));
  const matches = ({ queue, name, id, jobId = "" }: QueuedJob) =>
    !exactIds.has(id + queue) && [queue, name, id, jobId].some((field) => field.toLowerCase().includes(part));
  let budget = rows.length > 0 ? BUDGET_AFTER_EXACT : BUDGET;
  for (const { state, name, start } of await setsFrom(services, states, cursor)) {
    const queue = await services.directory.get(name);
    const select = (jobs: readonly JobSummary[]) =>
      jobs.map((job) => ({ ...services.redactor.summary(job), queue: name })).filter(matches);
    let next = start;
    do {
      if (rows.length >= PAGE_JOBS || budget <= 0) return { rows, cursor: JSON.stringify([state, name, next]) };
      const page = await readPage({ queue, state, cursor: next, budget, select }).catch(ifWrongType);
      if (page === undefined) break;
      budget -= Math.max(READ_COST, page.scanned);
      rows.push(...page.rows);
      next = page.cursor;
    } while (next !== undefined);
  }
  return { rows, cursor: undefined };
}

/** The states of each queue that have jobs and are not before the cursor. */
async function setsFrom<State extends ShownState>(
  services: Services,
  states: readonly State[],
  cursor: string | undefined,
) {
  const [firstState, firstQueue, firstCursor] = cursor === undefined ? [states[0], ""] : parsePlace(PLACE, cursor);
  const samples = (await samplesOf(services, undefined)).sort((a, b) => (a.name < b.name ? -1 : 1));
  return states
    .slice(states.indexOf(firstState as State))
    .flatMap((state) => samples.filter((sample) => shownCounts(sample)[state] > 0).map(({ name }) => ({ state, name })))
    .filter(({ state, name }) => state !== firstState || name >= firstQueue)
    .map((set) => ({
      ...set,
      start: (set.state === firstState && set.name === firstQueue && firstCursor) || undefined,
    }));
}

/** One page of the jobs in `state`, or in any of `states`. */
export const allJobs = endpoint(
  {
    state: v.exactOptional(v.picklist(SHOWN_STATES)),
    states: v.exactOptional(v.array(v.picklist(SHOWN_STATES))),
    lane: OPTIONAL_TEXT,
    tag: OPTIONAL_TEXT,
    search: OPTIONAL_TEXT,
    cursor: OPTIONAL_TEXT,
  },
  (services, { state: only, states = only === undefined ? SHOWN_STATES : [only], search, cursor, ...filter }) => {
    assertTagSearchable(services, filter.tag);
    const isCovered = states.includes("pending") && states.includes("scheduled");
    const chosen = SHOWN_STATES.filter((one) => states.includes(one) && !(one === "retrying" && isCovered));
    const readPage = async ({ queue, state, cursor: next, select }: PageRequest<ShownState>) => {
      const { jobs, ...page } = await searchShown(queue, { ...filter, state }, { limit: PAGE_JOBS, cursor: next });
      // If a retrying job's own state is shown too, it is listed there.
      return { ...page, rows: select(jobs.filter((job) => state !== "retrying" || !chosen.includes(job.state))) };
    };
    return scanQueues(services, { states: chosen, search, cursor, readPage, exactRows: async (jobs) => jobs });
  },
);
