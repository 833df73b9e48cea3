/** Pages through the jobs of all queues: state by state, and within a state by queue name. */

import * as v from "valibot";
import { EchoMQError } from "../../../protocol/errors.ts";
import { SHOWN_STATES, type ShownState, searchShown, shownCounts } from "../shown-states.ts";
import type { ShownJob } from "../text-redactor.ts";
import { assertTagSearchable, endpoint, OPTIONAL_TEXT, type Services } from "./endpoint.ts";
import { samplesOf } from "./overview.ts";

const PAGE_JOBS = 50;

/** A request ends after this many reads of a page, even if it has found nothing. */
const READS_MAX = 20;

/**
 * A lane or tag has few jobs in most queues, so a request for one ends only after it has used this much search budget.
 */
const LANE_BUDGET = 10_000;

/** What each read of a lane or tag costs at least. */
const LANE_READ_COST = 25;

/** Where the next page starts: a state, a queue, and the cursor of that queue's search. */
const PLACE = v.pipe(v.string(), v.parseJson(), v.tuple([v.picklist(SHOWN_STATES), v.string(), v.nullish(v.string())]));

export type QueuedJob = ShownJob & { readonly queue: string };

interface Scan<Row> {
  readonly states: readonly ShownState[];
  /** An exact lane name. */
  readonly lane?: string | undefined;
  /** An exact tag. */
  readonly tag?: string | undefined;
  /** Text in the queue's name, the job's name or one of its IDs. Ignores case. */
  readonly search?: string | undefined;
  readonly cursor?: string | undefined;
  /** Returns a job's row, or `undefined` to leave it out. */
  readonly rowOf: (job: QueuedJob) => Promise<Row | undefined>;
}

function placeOf(cursor: string): v.InferOutput<typeof PLACE> {
  const parsed = v.safeParse(PLACE, cursor);
  if (parsed.success) return parsed.output;
  throw new EchoMQError("invalid_option", "This page's address is not valid. Go back to the first page.");
}

export async function scanQueues<Row>(
  services: Services,
  { states, lane, tag, search = "", cursor, rowOf }: Scan<Row>,
) {
  assertTagSearchable(services, tag);
  const [firstState, firstQueue, firstCursor] = cursor === undefined ? [states[0], ""] : placeOf(cursor);
  const samples = (await samplesOf(services, undefined)).sort((a, b) => (a.name < b.name ? -1 : 1));
  const sets = states
    .slice(firstState === undefined ? 0 : states.indexOf(firstState))
    .flatMap((state) => samples.filter((sample) => shownCounts(sample)[state] > 0).map(({ name }) => ({ state, name })))
    .filter(({ state, name }) => state !== firstState || name >= firstQueue);
  const text = search.trim().toLowerCase();
  const matches = ({ queue, name, id, jobId = "" }: QueuedJob) =>
    [queue, name, id, jobId].some((field) => field.toLowerCase().includes(text));
  const rows: Row[] = [];
  let [reads, scanned] = [0, 0];
  for (const { state, name } of sets) {
    let next = (state === firstState && name === firstQueue && firstCursor) || undefined;
    do {
      const isSpent = (lane ?? tag) === undefined ? reads === READS_MAX : scanned >= LANE_BUDGET;
      if (rows.length >= PAGE_JOBS || isSpent) return { rows, cursor: JSON.stringify([state, name, next]) };
      const filter = { state, ...(lane !== undefined && { lane }), ...(tag !== undefined && { tag }) };
      const page = await searchShown(await services.directory.get(name), filter, { limit: PAGE_JOBS, cursor: next });
      reads += 1;
      scanned += Math.max(LANE_READ_COST, page.scanned);
      // If a retrying job's own state is shown too, it is listed there.
      const own = page.jobs.filter((job) => state !== "retrying" || !states.includes(job.state));
      const jobs = own.map((job) => ({ ...services.redactor.summary(job), queue: name })).filter(matches);
      rows.push(...(await Promise.all(jobs.map(rowOf))).filter((row) => row !== undefined));
      next = page.cursor;
    } while (next !== undefined);
  }
  return { rows, cursor: undefined };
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
  (services, { state, states = state === undefined ? SHOWN_STATES : [state], ...input }) => {
    const isCovered = states.includes("pending") && states.includes("scheduled");
    const chosen = SHOWN_STATES.filter((one) => states.includes(one) && !(one === "retrying" && isCovered));
    return scanQueues(services, { ...input, states: chosen, rowOf: async (job) => job });
  },
);
