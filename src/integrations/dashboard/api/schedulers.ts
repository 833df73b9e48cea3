/** Job schedulers and their next runs. */

import * as v from "valibot";
import { CONTEXT } from "../../../features/queue/queue-context.ts";
import type { JobScheduler } from "../../../features/scheduler/job-scheduler.ts";
import { readLastJob, skipText } from "../../../features/search/scheduler-activity.ts";
import { digest } from "../facts.ts";
import { assertApplied, endpoint, OPTIONAL_TEXT, queueEndpoint, type Services, TEXT } from "./endpoint.ts";
import { namesOf } from "./overview.ts";

const PAGE_SCHEDULERS = 50;
const QUEUES_AT_ONCE = 20;

/** A page of one queue's schedulers, or the first schedulers of all queues. */
export const schedulers = endpoint({ queue: OPTIONAL_TEXT, cursor: OPTIONAL_TEXT }, async (services, input) => {
  const names = await namesOf(services, input.queue);
  const readPage = async (queue: string) => ({
    queue,
    ...(await (await services.directory.get(queue)).getJobSchedulers({ cursor: input.cursor, limit: PAGE_SCHEDULERS })),
  });
  const rows = [];
  let cursor: string | undefined;
  while (names.length > 0 && rows.length < PAGE_SCHEDULERS) {
    for (const page of await Promise.all(names.splice(0, QUEUES_AT_ONCE).map(readPage))) {
      rows.push(...(await Promise.all(page.schedulers.map((scheduler) => rowOf(services, page.queue, scheduler)))));
      cursor ??= page.cursor;
    }
  }
  return { rows, cursor, isTruncated: names.length > 0 || cursor !== undefined };
});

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
export function schedulerFacts({ name, every, pattern, tz, isPaused }: JobScheduler["info"], nextAt?: number) {
  return { schedule: digest([name, every, pattern, tz]), scheduler: String(isPaused), next: String(nextAt ?? "") };
}

/** Omits the job template's payload, which may need redaction. */
async function rowOf({ engine, redactor }: Services, queue: string, scheduler: JobScheduler) {
  const { id, name, every, pattern, tz, isPaused, fired, lastJobId, lastSlotAt, skipped } = scheduler.info;
  const next = (await scheduler.preview(3)).map((date) => date.getTime());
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
    skipped: skipped.count,
    skippedAt: skipped.lastAt?.getTime(),
    skipReason: skipText(scheduler.info),
    next,
    seen: schedulerFacts(scheduler.info, next[0]),
  };
}
