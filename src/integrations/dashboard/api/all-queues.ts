/** Pages through the jobs of all queues: state by state, and within a state by queue name. */

import * as v from "valibot";
import { LISTED_STATES, type ListedState } from "../../../features/command/state-names.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import type { ShownJob } from "../text-redactor.ts";
import { endpoint, OPTIONAL_TEXT, type Services } from "./endpoint.ts";
import { samplesOf } from "./overview.ts";

const PAGE_JOBS = 50;

/** A request ends after this many reads of a page, even if it has found nothing. */
const READS_MAX = 20;

/** Where the next page starts: a state, a queue, and the cursor of that queue's search. */
const PLACE = v.pipe(
  v.string(),
  v.parseJson(),
  v.tuple([v.picklist(LISTED_STATES), v.string(), v.nullish(v.string())]),
);

export type QueuedJob = ShownJob & { readonly queue: string };

interface Scan<Row> {
  readonly states: readonly [ListedState, ...ListedState[]];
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

export async function scanQueues<Row>(services: Services, { states, search = "", cursor, rowOf }: Scan<Row>) {
  const [firstState, firstQueue, firstCursor] = cursor === undefined ? [states[0], ""] : placeOf(cursor);
  const samples = (await samplesOf(services, undefined)).sort((a, b) => (a.name < b.name ? -1 : 1));
  const sets = states
    .slice(states.indexOf(firstState))
    .flatMap((state) => samples.filter(({ counts }) => counts[state] > 0).map(({ name }) => ({ state, name })))
    .filter(({ state, name }) => state !== firstState || name >= firstQueue);
  const text = search.trim().toLowerCase();
  const matches = ({ queue, name, id, jobId = "" }: QueuedJob) =>
    [queue, name, id, jobId].some((field) => field.toLowerCase().includes(text));
  const rows: Row[] = [];
  let reads = 0;
  for (const { state, name } of sets) {
    const from = state === "dead" || state === "completed" ? "last" : "first";
    let next = (state === firstState && name === firstQueue && firstCursor) || undefined;
    do {
      if (rows.length >= PAGE_JOBS || reads++ === READS_MAX)
        return { rows, cursor: JSON.stringify([state, name, next]) };
      const options = { limit: PAGE_JOBS, from, ...(next === undefined ? {} : { cursor: next }) } as const;
      const page = await (await services.directory.get(name)).searchJobs({ state }, options);
      const jobs = page.jobs.map((job) => ({ ...services.redactor.summary(job), queue: name })).filter(matches);
      rows.push(...(await Promise.all(jobs.map(rowOf))).filter((row) => row !== undefined));
      next = page.cursor;
    } while (next !== undefined);
  }
  return { rows, cursor: undefined };
}

/** One page of the jobs in a state. */
export const allJobs = endpoint(
  { state: v.picklist(LISTED_STATES), search: OPTIONAL_TEXT, cursor: OPTIONAL_TEXT },
  (services, { state, ...input }) => scanQueues(services, { ...input, states: [state], rowOf: async (job) => job }),
);
