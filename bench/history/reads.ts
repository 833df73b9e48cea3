/** The reads of the suite `history`. Each is made at a random row, and checks what it gets. */

import assert from "node:assert/strict";
import type { JobFilter } from "../../dist/index.js";
import { type Billing, TENANTS } from "./billing.ts";
import { idOf, jobIdOf, type Seed, timeOf } from "./seed.ts";

/** Returns how many jobs it has read. */
type Read = (queue: Billing, seed: Seed, row: number) => Promise<number>;

export const READ_MS_TARGET = 10;
export const PAGE_MS_TARGET = 50;

/** A cancelled job that was not retained reads as absent, which takes the same queries. */
function job(nameOf: (seed: Seed, row: number) => string): Read {
  return async (queue, seed, row) => {
    const found = await queue.getJob(nameOf(seed, row));
    if (found !== undefined) assert.equal(found.id, idOf(seed, row));
    return found === undefined ? 0 : 1;
  };
}

/** One call with the default limit and budget, newest first. */
function page(filterOf: (tenant: string, until: number) => JobFilter): Read {
  return async (queue, seed, row) => {
    const filter = filterOf(`t${row % TENANTS}`, timeOf(seed, row));
    return (await queue.searchJobs(filter, { from: "last" })).jobs.length;
  };
}

export const JOB_READS = {
  "A job by ID": job(idOf),
  "A job by `jobId`": job((_, row) => jobIdOf(row)),
};

export const PAGE_READS = {
  "A page by tag": page((tenant, until) => ({ tag: `tenant:${tenant}`, until })),
  "A page by lane": page((lane, until) => ({ lane, until })),
  "A page by time": page((_, until) => ({ until })),
  "A page by a rare name": page((_, until) => ({ name: "audit", until })),
  "A page of dead jobs": page((_, until) => ({ state: "dead", until })),
};

export const BACKLOG_READS = {
  "A tag's newest page, with a backlog": page((tenant) => ({ tag: `tenant:${tenant}` })),
  "A page by time, with a backlog": PAGE_READS["A page by time"],
};
