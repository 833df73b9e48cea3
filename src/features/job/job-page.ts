/**
 * Reads a page of jobs from the concatenated lists of several states.
 *
 * Jobs are fetched 100 at a time, so that a large page blocks neither the server nor the connection.
 */

import { PAGE_JOBS_DEFAULT, PAGE_JOBS_MAX, PAGE_ROWS_AT_ONCE } from "../../core/support/defaults.ts";
import { assertWhole } from "../../core/support/option-check.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { isValidId } from "../../protocol/id.ts";
import type { Jobs } from "../command/job-commands.ts";
import { assertListedState, type ListedState } from "../command/state-names.ts";
import { type JobReader, type StoredJob, storedJob } from "./job.ts";

/** The queue to read from. */
export interface PageSource extends JobReader {
  readonly jobs: Jobs;
  readonly queue: string;
}

/** Selects a page. */
export interface PageRequest {
  readonly states: readonly ListedState[];
  /** The first index, from 0. */
  readonly start: number;
  /** The last index, inclusive. Default: a page of 100. */
  readonly end: number | undefined;
  readonly ascending: boolean;
}

/**
 * Reads a page, omitting jobs deleted meanwhile.
 *
 * @throws EchoMQError `unknown_state`; `invalid_option` for a non-integer index or more than 1000 jobs.
 */
export async function readJobPage(source: PageSource, request: PageRequest): Promise<StoredJob[]> {
  const end = checkedEnd(request);
  return await readJobs(source, await pageIds(source, request, end));
}

/**
 * Reads jobs in order. Skips missing jobs, and malformed IDs from other clients, which the doctor reports.
 */
export async function readJobs(source: PageSource, members: readonly string[]): Promise<StoredJob[]> {
  const { jobs, queue } = source;
  const ids = members.filter((member) => isValidId(member));
  const stored: StoredJob[] = [];
  for (let at = 0; at < ids.length; at += PAGE_ROWS_AT_ONCE) {
    const slice = ids.slice(at, at + PAGE_ROWS_AT_ONCE);
    const rows = await Promise.all(slice.map((id) => jobs.getRow(queue, id)));
    for (const [index, row] of rows.entries()) {
      const id = slice[index];
      if (row !== undefined && id !== undefined) stored.push(await storedJob(source, id, row));
    }
  }
  return stored;
}

function checkedEnd({ states, start, end }: PageRequest): number {
  for (const state of states) assertListedState(state);
  assertWhole(start, "start", { min: 0, max: Number.MAX_SAFE_INTEGER - PAGE_JOBS_MAX });
  if (end === undefined) return start + PAGE_JOBS_DEFAULT - 1;
  if (end === -1) {
    throw new EchoMQError(
      "invalid_option",
      `end cannot be -1: read pages of at most ${PAGE_JOBS_MAX} jobs until one comes back short`,
      { details: { option: "end", value: end } },
    );
  }
  assertWhole(end, "end", { min: 0, max: start + PAGE_JOBS_MAX - 1 });
  return end;
}

async function pageIds({ jobs, queue }: PageSource, request: PageRequest, end: number): Promise<string[]> {
  const { states, start, ascending } = request;
  const first = states[0];
  if (first === undefined) return [];
  if (states.length === 1) return await jobs.getIds(queue, first, { start, end, ascending });
  const sizes = await jobs.getSizes(queue, states);
  const ids: string[] = [];
  let from = 0;
  for (const state of states) {
    const count = sizes[state];
    // Clip the range to this state's list.
    const range = { start: Math.max(start - from, 0), end: Math.min(end - from, count - 1), ascending };
    if (range.start <= range.end) ids.push(...(await jobs.getIds(queue, state, range)));
    from += count;
  }
  return ids;
}
