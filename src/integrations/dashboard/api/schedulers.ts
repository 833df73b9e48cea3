/** Job schedulers and their next runs. */

import * as v from "valibot";
import { readEach } from "../../../features/command/job-place.ts";
import { CONTEXT } from "../../../features/queue/queue-context.ts";
import type { JobScheduler } from "../../../features/scheduler/job-scheduler.ts";
import { localTimeText } from "../../../features/scheduler/local-time-text.ts";
import { containsText } from "../../../features/search/job-filter.ts";
import { readLastJob, skipText } from "../../../features/search/scheduler-activity.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";
import { digest } from "../facts.ts";
import { parsePlace } from "./all-queues.ts";
import {
  assertApplied,
  endpoint,
  type InputOf,
  OPTIONAL_TEXT,
  queueEndpoint,
  type Services,
  TEXT,
} from "./endpoint.ts";
import { ignoreInvalidId } from "./find-job.ts";
import { namesOf } from "./overview.ts";

const PAGE_SCHEDULERS = 50;

/** A request ends after this many reads of a page, even if it has found nothing. */
const READS_MAX = 100;

/** A worker has fired a run well before it is this late. */
const OVERDUE_MS = 5000;

/** Where the next page starts: a queue, and the cursor of its schedulers. */
const PLACE = v.tuple([v.string(), v.nullish(v.string())]);

const LIST = { queue: OPTIONAL_TEXT, search: OPTIONAL_TEXT, cursor: OPTIONAL_TEXT };

/** A page of the schedulers of one queue or of all. `search` is text in an ID, a job name or the name of a queue. */
export const schedulers = endpoint(LIST, async (services, input) => {
  const { found, cursor } = await findSchedulers(services, input);
  const rows = await readEach(found, ({ queue, scheduler }) => rowOf(services, queue, scheduler));
  return { rows, cursor };
});

/** The schedulers whose ID is the search text come first. */
async function findSchedulers(services: Services, { queue: only, search = "", cursor }: InputOf<typeof LIST>) {
  const [firstQueue, firstCursor] = cursor === undefined ? [""] : parsePlace(PLACE, cursor);
  const text = search.trim();
  const names = (await namesOf(services, only)).filter((name) => name >= firstQueue);
  const queues = await readEach(names, async (name) => {
    const queue = await services.directory.get(name);
    return (await queue.getJobSchedulers({ limit: 1 })).schedulers.length > 0 ? [queue] : [];
  });
  const exact = await readEach(text === "" || cursor !== undefined ? [] : queues.flat(), async (queue) => {
    const scheduler = await queue.getJobScheduler(text).catch(ignoreInvalidId);
    return scheduler === undefined ? [] : [{ queue: queue.name, scheduler }];
  });
  const found = exact.flat();
  let reads = 0;
  for (const queue of queues.flat()) {
    const matches = ({ info: { id, name } }: JobScheduler) =>
      id !== text && [id, name, only === undefined ? queue.name : ""].some((field) => containsText(field, text));
    let next = (queue.name === firstQueue && firstCursor) || undefined;
    do {
      if (found.length >= PAGE_SCHEDULERS || reads++ === READS_MAX)
        return { found, cursor: JSON.stringify([queue.name, next]) };
      const page = await queue.getJobSchedulers({ cursor: next, limit: PAGE_SCHEDULERS });
      found.push(...page.schedulers.filter(matches).map((scheduler) => ({ queue: queue.name, scheduler })));
      next = page.cursor;
    } while (next !== undefined);
  }
  return { found, cursor: undefined };
}

/** Runs a scheduler now, skips its next run, or pauses, resumes or removes it. */
export const changeScheduler = queueEndpoint(
  { id: TEXT, change: v.picklist(["run", "skip", "pause", "resume", "remove"]) },
  async (queue, { id, change }, { seen }) => {
    if (change === "run") {
      const added = await queue.runJobScheduler(id);
      assertApplied(added.outcome);
      return { id: added.id };
    }
    if (change === "skip" && seen !== undefined)
      assertApplied((await queue[CONTEXT].schedulers.skipJobScheduler(id, Number(seen["next"]))) ? "ok" : "not_next");
    else if (!(await queue[`${change}JobScheduler`](id))) assertApplied("gone");
    return undefined;
  },
);

/** What the actions on a scheduler depend on. */
export function schedulerFacts({ name, every, pattern, tz, isPaused, nextAt }: JobScheduler["info"]) {
  const next = String(nextAt?.getTime() ?? "");
  return { schedule: digest([name, every, pattern, tz]), scheduler: String(isPaused), next };
}

/** A scheduler whose rule cannot be read has a `problem` instead of runs, and can still be removed. */
async function nextRuns(scheduler: JobScheduler): Promise<{ runs: number[]; problem?: string }> {
  try {
    return { runs: (await scheduler.preview(3)).map((date) => date.getTime()) };
  } catch (error) {
    if (isEchoMQError(error) && error.code.startsWith("invalid_")) return { runs: [], problem: error.message };
    throw error;
  }
}

/** Omits the job template's payload, which may need redaction. */
async function rowOf({ engine, redactor, sampler }: Services, queue: string, scheduler: JobScheduler) {
  const { id, name, every, pattern, tz, isPaused, fired, lastJobId, lastSlotAt, skipped } = scheduler.info;
  const { runs, problem } = await nextRuns(scheduler);
  const { now } = sampler;
  const nextAt = runs.length === 0 ? undefined : scheduler.info.nextAt?.getTime();
  const lastJob = await readLastJob(engine, queue, scheduler.info);
  return {
    queue,
    id,
    name,
    every,
    pattern,
    tz,
    isPaused,
    fired,
    lastJobId,
    lastAt: lastSlotAt?.getTime(),
    lastJob: lastJob && redactor.summary(lastJob),
    problem,
    skipped: skipped.count,
    skippedAt: skipped.lastAt?.getTime(),
    skipReason: skipText(scheduler.info),
    localTime: localTimeText(scheduler.info),
    overdueAt: nextAt !== undefined && now - nextAt > OVERDUE_MS ? nextAt : undefined,
    next: runs.filter((at) => now - at <= OVERDUE_MS),
    seen: schedulerFacts(scheduler.info),
  };
}
