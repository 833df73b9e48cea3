/** Fills a page with the matches of a search, from as many requests as that takes, and keeps it up to date. */

import { type Input, type Output, POLL_MS, read, urlOf, usePoll } from "./api.ts";

type Page = Output<"jobs">;

const PAGE_JOBS = 50;

/** A page ends once its search has examined this many jobs, however few matches it has. */
const SCANNED_MAX = 100_000;

/** Each refresh searches from the start, so a long search waits longer for its next one. */
const REST_MS_PER_JOB = 5;

export const restMsAfter = ({ scanned }: Page): number => Math.max(POLL_MS, scanned * REST_MS_PER_JOB);

async function fillPage(input: Input<"jobs">, show: (part: Page) => boolean): Promise<Page> {
  let page = await read("jobs", input);
  while (page.cursor !== undefined && page.jobs.length < PAGE_JOBS && page.scanned < SCANNED_MAX && show(page)) {
    const next = await read("jobs", { ...input, cursor: page.cursor });
    // A job that changes its state can be found twice.
    const jobs = new Map([...page.jobs, ...next.jobs].map((job) => [job.id, job]));
    page = { ...next, jobs: [...jobs.values()], scanned: page.scanned + next.scanned };
  }
  return page;
}

export function useSearch(input: Input<"jobs">) {
  return usePoll<Page>({ key: urlOf("jobs", input), load: (show) => fillPage(input, show), delayAfter: restMsAfter });
}
