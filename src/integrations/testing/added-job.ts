/** The records of added jobs, and their matching against patterns. A failure shows how the closest job differs. */

import { PAYLOAD_BYTES_MAX } from "../../core/support/defaults.ts";
import { checkedDelayMs, type DurationInput } from "../../core/support/duration.ts";
import { assertKnownOptions, nearestName } from "../../core/support/option-check.ts";
import { counted } from "../../features/health/queue-check.ts";
import { type JobActions, type StoredJob, storedJob } from "../../features/job/job.ts";
import type { JobOverrides } from "../../features/job/stored-options.ts";
import type { PayloadCodec } from "../../features/payload/payload-codec.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import type { AddedRow } from "./job-book.ts";
import { type Difference, differences, shown } from "./near-match.ts";

/** Maximum jobs listed in a message. */
const LISTED_MAX = 5;

/** A snapshot of a job at the time it was added. */
export interface AddedJobRecord<Data = unknown, Name extends string = string> {
  readonly queue: string;
  readonly id: string;
  readonly name: Name;
  readonly data: Data;
  /** The delay in ms on the store's clock; 0 if the job was ready immediately. */
  readonly delayMs: number;
  /** The initial state: `pending`, `scheduled` or `awaiting_children`. */
  readonly state: string;
  readonly priority: number;
  readonly lane: string | undefined;
  readonly jobId: string | undefined;
  readonly deduplicationId: string | undefined;
  /** The ID of the scheduler that created the job, if any. */
  readonly schedulerId: string | undefined;
  /** Per-job overrides of worker options. */
  readonly options: JobOverrides;
  /** The job as it was added. Its methods operate on the current job. */
  readonly job: StoredJob<Data, Name>;
}

/** A deeply partial value. */
export type PartOf<Value> = Value extends
  | readonly unknown[]
  | Date
  | { readonly [Symbol.toStringTag]: `Temporal.${string}` }
  ? Value
  : Value extends object
    ? { readonly [Name in keyof Value]?: PartOf<Value[Name]> }
    : Value;

/**
 * A pattern for matching jobs. Omitted properties match anything. `data` may contain test framework matchers such as
 * `expect.objectContaining({ … })`, which has type `any`.
 */
export interface AddedPattern<Data = unknown, Name extends string = string> {
  readonly name?: Name;
  readonly data?: PartOf<Data>;
  /** The delay that the job was added with. */
  readonly delay?: DurationInput;
  readonly id?: string;
  readonly state?: string;
  readonly priority?: number;
  readonly lane?: string;
  readonly jobId?: string;
  readonly deduplicationId?: string;
  readonly schedulerId?: string;
}

const PATTERN_TABLE = {
  owner: "a job pattern",
  example: '{ name: "welcome", data: { to: "ada@example.com" } }',
  known: ["name", "data", "delay", "id", "state", "priority", "lane", "jobId", "deduplicationId", "schedulerId"],
  foreign: { opts: "specify the option directly: delay, priority, lane, jobId", queue: "it is the first argument" },
};

/** Named `AssertionError` so that test frameworks display it as a failed assertion. */
export class AddedAssertionError extends Error {
  override readonly name = "AssertionError";
}

/**
 * Decodes a snapshot. The world must use the same codec as the queue.
 * @throws EchoMQError `invalid_payload`, `unknown_codec`, `unknown_key` or `decryption_failed` if decoding fails.
 */
export async function readAdded(added: AddedRow, actions: JobActions, codec: PayloadCodec): Promise<AddedJobRecord> {
  const { queue, id, row, dueAt, addedAt } = added;
  const job = await storedJob({ actions, codec, payloadBytesMax: PAYLOAD_BYTES_MAX }, id, row);
  return {
    queue,
    id,
    name: job.name,
    data: job.data,
    delayMs: dueAt === undefined ? 0 : Math.max(0, dueAt - addedAt),
    state: job.state,
    priority: job.priority,
    lane: job.lane,
    jobId: job.jobId,
    deduplicationId: job.deduplicationId,
    schedulerId: job.schedulerId,
    options: job.options,
    job,
  };
}

/** Returns the jobs that match a pattern. */
export function likePattern(jobs: readonly AddedJobRecord[], pattern: AddedPattern): AddedJobRecord[] {
  const plain = checkedPattern(pattern);
  return jobs.filter((job) => differences(plain, job, "").length === 0);
}

/** Builds the failure message for no matches or the wrong number of matches. */
export function missText(queue: string, jobs: readonly AddedJobRecord[], miss: Miss): string {
  const expected = miss.times === undefined ? "a job" : counted(miss.times, "job");
  const lines = [`expected ${expected} matching ${shown(miss.pattern)} in queue ${queue}, found ${miss.found.length}`];
  if (jobs.length === 0) return `${lines[0]}: no jobs were added to this queue`;
  if (miss.found.length > 0) return [...lines, ...list(miss.found)].join("\n");
  const pattern = checkedPattern(miss.pattern);
  const { job: nearest, found } = jobs
    .map((job) => ({ job, found: differences(pattern, job, "") }))
    .reduce((best, next) => (distance(next.found) < distance(best.found) ? next : best));
  lines.push(`${counted(jobs.length, "job")} added; the closest match is ${title(nearest)}:`);
  for (const one of found) lines.push(`  ${one.path}: expected ${shown(one.expected)}, got ${shown(one.actual)}`);
  return lines.join("\n");
}

/** Builds the failure message for unexpected matches. */
export function hitText(queue: string, pattern: AddedPattern, found: readonly AddedJobRecord[]): string {
  const headline = `expected no job matching ${shown(pattern)} in queue ${queue}, found ${found.length}`;
  return [headline, ...list(found)].join("\n");
}

export interface Miss {
  readonly pattern: AddedPattern;
  /** The expected count; `undefined` for at least one. */
  readonly times: number | undefined;
  readonly found: readonly AddedJobRecord[];
}

/** The possible initial states. */
const ADDED_STATES = ["pending", "scheduled", "awaiting_children"] as const;

/** Rejects unknown states, which would make a negative assertion always pass. */
function assertAddedState(state: unknown): void {
  if (typeof state !== "string" || (ADDED_STATES as readonly string[]).includes(state)) return;
  const nearest = nearestName(state, ADDED_STATES);
  const advice = nearest === undefined ? `use one of ${ADDED_STATES.join(", ")}` : `did you mean ${nearest}?`;
  throw new EchoMQError("unknown_state", `A job cannot be added in state ${quote(state)}: ${advice}`, {
    details: { state },
  });
}

/** Normalizes the pattern's delay to ms. */
function checkedPattern(pattern: AddedPattern): Record<string, unknown> {
  assertKnownOptions(pattern, PATTERN_TABLE);
  if (pattern === undefined) throw new EchoMQError("invalid_option", "Pass a job pattern, or {} to match any job");
  const { delay, ...rest } = pattern;
  assertAddedState(rest.state);
  return delay === undefined ? rest : { ...rest, delayMs: checkedDelayMs(delay, "delay") };
}

/** Scores a mismatch. A different name weighs more than different data. */
function distance(found: readonly Difference[]): number {
  return found.reduce((sum, { path }) => sum + (path === "name" ? 100 : 1), 0);
}

function list(jobs: readonly AddedJobRecord[]): string[] {
  const lines = jobs.slice(0, LISTED_MAX).map((job) => `  ${title(job)}: ${shown(job.data)}`);
  return jobs.length > LISTED_MAX ? [...lines, `  … and ${jobs.length - LISTED_MAX} more`] : lines;
}

function title(job: AddedJobRecord): string {
  return `${job.id} (${job.name}, ${job.state})`;
}
