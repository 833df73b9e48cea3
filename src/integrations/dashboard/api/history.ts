/** The lists that come from history. Each needs the database, so the page reads it once and does not poll. */

import * as v from "valibot";
import type { Engine } from "../../../core/engine/engine.ts";
import { readEach } from "../../../features/command/job-place.ts";
import { HistoryReader, jobNameOf } from "../../../features/history/history-reader.ts";
import { withEnding } from "../../../features/history/history-view.ts";
import type { PastJob } from "../../../features/history/past-job.ts";
import type { QueueCore } from "../../../features/queue/queue.ts";
import { CONTEXT } from "../../../features/queue/queue-context.ts";
import { readCandidate } from "../../../features/search/job-summary.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { hasHistory, showsHistory } from "../past-jobs.ts";
import {
  assertTagSearchable,
  endpoint,
  OPTIONAL_TEXT,
  OPTIONAL_WHOLE,
  queueEndpoint,
  type Services,
  TEXT,
} from "./endpoint.ts";
import { namesOf } from "./overview.ts";

/** A search that is sparse in its index ends early, and the next page goes on. */
const SEARCH = { source: "history", from: "last", limit: 50, budget: 2000 } as const;

/** A page of endings also stops at this size, because each is read with all its steps. */
const ENDINGS_MAX = 20;
const ENDINGS_BYTES = 4 * 2 ** 20;

/** Which of the queues have history, and whether this dashboard reads it. It needs no database. */
export const histories = endpoint({ queue: OPTIONAL_TEXT }, async (services, { queue }) => {
  const names = queue === undefined ? await namesOf(services, queue) : [(await services.directory.get(queue)).name];
  const found = await readEach(names, async (name) => ((await hasHistory(services, name)) ? [name] : []));
  return { queues: found.flat(), isShown: services.options.history !== false };
});

/** One page of finished jobs, newest first, and the reason if some may be missing. */
export const history = queueEndpoint(
  {
    state: v.exactOptional(v.picklist(["completed", "dead"])),
    id: OPTIONAL_TEXT,
    name: OPTIONAL_TEXT,
    lane: OPTIONAL_TEXT,
    tag: OPTIONAL_TEXT,
    scheduler: OPTIONAL_TEXT,
    since: OPTIONAL_WHOLE,
    until: OPTIONAL_WHOLE,
    cursor: OPTIONAL_TEXT,
  },
  async (queue, { cursor, ...filter }, services) => {
    assertTagSearchable(services, filter.tag);
    if (!(await showsHistory(services, queue.name)))
      throw new EchoMQError("state", "This queue has no history, or this dashboard leaves it out.");
    const [page, health] = await Promise.all([
      queue.searchJobs(filter, { ...SEARCH, cursor }),
      queue.getHistoryHealth(),
    ]);
    return {
      jobs: page.jobs.map((job) => services.redactor.summary(job)),
      cursor: page.cursor,
      isRecording: health?.isRecording === true,
      gap: health?.gap,
    };
  },
);

/** One page of the endings of a job, or of all the runs of a `jobId`, newest first. `next` is the next `before`. */
export const endings = queueEndpoint({ id: TEXT, before: OPTIONAL_WHOLE }, async (queue, { id, before }, services) => {
  const reader = await readerOf(services, queue);
  const read = async (from: number, rows: number) =>
    (await reader?.endings(jobNameOf(id), from, { rows, bytes: ENDINGS_BYTES })) ?? [];
  const page = await read(before ?? Number.MAX_SAFE_INTEGER, ENDINGS_MAX);
  const last = page.at(-1)?.sequence;
  const hasMore = last !== undefined && (await read(last, 1)).length > 0;
  return { rows: reader ? await rowsOf(services, reader, { queue, page }) : [], next: hasMore ? last : undefined };
});

/** The last ending of a job or a `jobId`, if it has one. */
export async function readLastEnding(services: Services, queue: QueueCore, id: string) {
  const reader = await readerOf(services, queue);
  const page = await reader?.endings(jobNameOf(id), Number.MAX_SAFE_INTEGER, { rows: 1, bytes: 1 });
  return reader && page ? await rowsOf(services, reader, { queue, page }) : [];
}

async function readerOf(services: Services, queue: QueueCore): Promise<HistoryReader | undefined> {
  return (await showsHistory(services, queue.name)) ? await HistoryReader.required(queue[CONTEXT]) : undefined;
}

async function rowsOf(
  { engine, redactor }: Services,
  reader: HistoryReader,
  { queue, page }: { readonly queue: QueueCore; readonly page: readonly PastJob[] },
) {
  const place = { engine, queue: queue.name, history: reader.history };
  const rows = [];
  for (const past of page) {
    const read = (view: Engine) => readCandidate(view, queue[CONTEXT].keys, past.id);
    const found = await withEnding(place, { ...past, sideKeys: [] }, read);
    if (found) rows.push({ ...redactor.summary(found.job), ending: past.ending, sequence: past.sequence });
  }
  return rows;
}
