/** Reads what a list shows of a job, without its payload, result or history. */

import type { Engine } from "../../core/engine/engine.ts";
import { detailOf, headlineOf } from "../../core/support/error-headline.ts";
import { type Bytes, textOf } from "../../protocol/bytes.ts";
import { idTime, isValidId } from "../../protocol/id.ts";
import { NAME_DEFAULT, PARKED_AT } from "../../protocol/shared-values.ts";
import { bytesReply, listOf } from "../command/command-reply.ts";
import type { QueueKeys } from "../command/queue-keys.ts";
import { READY_FIELDS, readyTimeOf } from "../command/ready-time.ts";
import { LISTED_STATES, type ListedState } from "../command/state-names.ts";
import { aliasText } from "../deduplication/dedup-name.ts";
import { type BlockedState, blockedOf } from "../job/blocked-state.ts";
import { innermostHeadline } from "../job/error-line.ts";
import { lastRun, latestHistoryField } from "../job/job-history.ts";
import type { CleanUpState } from "../job/job-marks.ts";
import { FROM_HISTORY_FIELD, hasKeptSteps, type JobMarks, MARK_FIELDS, marksOf } from "../job/job-marks.ts";
import { decodeTags } from "../job/job-tags.ts";
import { openErrors } from "../job/sealed-error.ts";
import type { StopCause } from "../job/stop-cause.ts";
import { isCalled, schedulerIdOf } from "../job/stored-options.ts";
import { textsOf } from "../payload/engine-texts.ts";
import type { CurrentStep, RetryingStep } from "../steps/reading.ts";
import { isOwedJob } from "./owed-jobs.ts";

/**
 * What a scheduled job waits for. The first that applies counts:
 *
 * - `permit`: a `Limiter`.
 * - `message`: a message, with or without a timeout.
 * - `job`: a child, or an earlier job with its deduplication ID.
 * - `delay`: only the end of a delay, backoff or sleep.
 */
export type WaitKind = "delay" | "message" | "permit" | "job";

/** A job without its data. Times are server milliseconds. */
export interface JobSummary {
  readonly id: string;
  readonly name: string;
  readonly state: ListedState;
  /** The number of runs, including those that resumed it after a wait or a crash. */
  readonly attempts: number;
  /** Its current or latest attempt, as `job.attempt` counts them. 0 until it runs, also after a manual retry. */
  readonly attempt: number;
  /** Present if it is scheduled and not blocked. */
  readonly waitKind?: WaitKind;
  readonly priority: number;
  /** Whether it waits for its next attempt, or that of a step or an undo. False once automatic retries stop. */
  readonly isRetrying: boolean;
  /** Present if a step or an undo waits for a retry. `error` is then that step's. */
  readonly retryingStep?: RetryingStep;
  /** Present if it is scheduled because it sleeps or waits at a step. */
  readonly isSuspended?: true;
  /** Present if it has started a step. */
  readonly isWorkflow?: true;
  /** Present if it was cancelled, even after its death. It may still be running or cleaning up. */
  readonly isCancelled?: true;
  /**
   * Present if an undo or a shield has added it, directly or through another such job, until it completes or is
   * cancelled. Bulk actions cancel or remove it only with `force`.
   */
  readonly isOwed?: true;
  /** Present if it is a blocked workflow: it keeps failing, or its handler does not match its stored steps. */
  readonly blocked?: BlockedState;
  /** How far a workflow's clean-up is, if it has begun. */
  readonly cleanUp?: CleanUpState;
  /**
   * Present if it had completed, and has died in a rerun. Finish it with `fromStep`: a retry of its clean-up undoes it.
   */
  readonly isFailedRerun?: true;
  /**
   * Up to 20 steps that a workflow runs or waits at, or else the step that ended last. Absent for a completed job, and
   * once a page has read 4 MiB of stored steps.
   */
  readonly steps?: readonly CurrentStep[];
  /** The `Limiter` whose permit it waits for. It then has no `dueAt`. */
  readonly limiter?: string;
  readonly jobId: string | undefined;
  readonly lane: string | undefined;
  /** Present if it has any. */
  readonly tags?: readonly string[];
  /** Present if a scheduler has created it. */
  readonly schedulerId?: string;
  /** Present if it has left memory, and was read from history. */
  readonly isFromHistory?: true;
  /** The worker that runs it or ran it last. */
  readonly worker: string | undefined;
  /** The first line of the last error, up to 500 characters. */
  readonly error: string | undefined;
  /** The later lines of that error's message, as one line of up to 500 characters, unless `error` has them already. */
  readonly errorDetail?: string;
  /** The first line of that error's innermost cause, unless `error` has its message already. */
  readonly errorCause?: string;
  /** The first `code` in that error or its causes, if there is one. */
  readonly errorCode?: string;
  readonly createdAt: number;
  /**
   * When a scheduled job becomes ready, or a pending one that spends its delay in an ordered lane. `undefined` if its
   * wait has no time limit.
   */
  readonly dueAt: number | undefined;
  readonly startedAt: number | undefined;
  readonly finishedAt: number | undefined;
  /** Of its last run, which for a workflow began when it last resumed. */
  readonly durationMs: number | undefined;
}

/** A summary and the full error text, which filters need. */
export interface Candidate {
  readonly job: JobSummary;
  readonly lastError: string | undefined;
  readonly stopCause: StopCause | undefined;
  /** A user has cancelled it, before or after its death. */
  readonly isWithdrawn: boolean;
  /** Its latest run ended at a step, so only its steps show whether it waits for a retry. */
  readonly isAtStep: boolean;
  /** It is a called plain job whose tries have stopped. Its parent is listed as blocked in its place. */
  readonly hasStopped: boolean;
  /** If it is pending: when it became ready, or in an ordered lane when it will. */
  readonly readyAt: number | undefined;
}

const FIELDS = [
  ...MARK_FIELDS,
  ...READY_FIELDS,
  FROM_HISTORY_FIELD,
  ..."name attempts priority alias group owner worker last_error started_at finished_at".split(" "),
  ..."blocked limiter stalled deferred retried_after history_next tags opts".split(" "),
];

/** As `errorText` writes it. */
const CODE_LINE = /^ {4}code: "?([\w.-]+)"?$/m;

/** Reads one job, without what `withWait` adds. Returns `undefined` if it is missing or malformed. */
export async function readCandidate(engine: Engine, keys: QueueKeys, id: string): Promise<Candidate | undefined> {
  if (!isValidId(id)) return undefined;
  const values = listOf(await engine.command(["HMGET", keys.row(id), ...FIELDS]));
  const stored = new Map<string, Bytes>();
  for (const [at, field] of FIELDS.entries()) if (values[at] !== null) stored.set(field, bytesReply(values[at]));
  const row = openErrors(stored, textsOf(engine, keys.queue));
  const state = LISTED_STATES.find((each) => each === row.get("state"));
  if (state === undefined) return undefined;
  const text = (field: string) => (row.has(field) ? textOf(row.get(field) ?? "") : undefined);
  const isWaiting = state === "pending" || state === "scheduled";
  const { error: blockedBy, stopped } = blockedOf(state, row.get("blocked")) ?? {};
  const lastError = blockedBy ?? text("last_error");
  const isAtStep = isWaiting && row.has("steps") && row.get("steps") === row.get("attempts");
  const mayRetry = isWaiting && !isAtStep && lastError !== undefined;
  const hasFailed = mayRetry && blockedBy === undefined && (await hasLastRunFailed(engine, keys.row(id), row));
  const mayBeParked = hasFailed && isCalled(row.get("opts") ?? "");
  const hasStopped = mayBeParked && Number(await engine.command(["ZSCORE", keys.schedule, id])) >= PARKED_AT;
  const marks = marksOf(row);
  const isFailedRerun = marks.cleanUp === "failed" && (await hasKeptSteps(engine, { id, queueName: keys.queue }));
  const { readyAt, dueAt } = pendingTimes(id, row, engine.ports.clock.now());
  const job: JobSummary = {
    id,
    name: text("name") ?? NAME_DEFAULT,
    state,
    attempts: Number(row.get("attempts") ?? 0),
    attempt: attemptOf(row, state),
    priority: Number(row.get("priority") ?? 0),
    isRetrying: blockedBy === undefined ? hasFailed && !hasStopped : isWaiting && stopped === undefined,
    ...workflowFields(row, state),
    ...(isFailedRerun && { isFailedRerun }),
    jobId: aliasText(row.get("alias") ?? ""),
    lane: text("group"),
    ...(row.has("tags") && { tags: decodeTags(row.get("tags") ?? "") }),
    ...originFields(row),
    ...errorFields(lastError),
    createdAt: idTime(id).getTime(),
    dueAt,
    ...lastRun(row),
  };
  return { job, lastError, ...cancellationOf(marks), isAtStep, hasStopped, readyAt };
}

function cancellationOf({ stopCause, userReason }: JobMarks): Pick<Candidate, "stopCause" | "isWithdrawn"> {
  return { stopCause, isWithdrawn: stopCause === "requested" || userReason !== undefined };
}

/** Only a job that spends its delay in an ordered lane has a `dueAt` while it is pending. */
function pendingTimes(id: string, row: ReadonlyMap<string, Bytes>, now: number): { readyAt?: number; dueAt?: number } {
  if (row.get("state") !== "pending") return {};
  const times = READY_FIELDS.map((field) => row.get(field));
  const { readyAt } = readyTimeOf(id, times);
  return row.has("due") && readyAt > now ? { readyAt, dueAt: readyAt } : { readyAt };
}

/** Returns what a summary shows of an error's text. */
export function errorFields(
  text: string | undefined,
): Pick<JobSummary, "error" | "errorDetail" | "errorCause" | "errorCode"> {
  if (text === undefined) return { error: undefined };
  const errorDetail = detailOf(text);
  const errorCause = innermostHeadline(text);
  const errorCode = CODE_LINE.exec(text)?.[1];
  return {
    error: headlineOf(text),
    ...(errorDetail !== "" && { errorDetail }),
    ...(errorCause !== undefined && { errorCause }),
    ...(errorCode !== undefined && { errorCode }),
  };
}

/**
 * A job keeps its last error when a later run only delays it or waits for a limiter. Such runs are counted in
 * `deferred`. If there are any, the history shows whether the latest run is one of them.
 */
async function hasLastRunFailed(engine: Engine, key: Bytes, row: ReadonlyMap<string, Bytes>): Promise<boolean> {
  if (!row.has("deferred") || !row.has("history_next")) return true;
  const entry = await engine.command(["HGET", key, latestHistoryField(row)]);
  return typeof entry !== "string" || entry.startsWith(`{"attempt":${row.get("attempts")},`);
}

function attemptOf(row: ReadonlyMap<string, Bytes>, state: ListedState): number {
  const count = (field: string) => Number(row.get(field)) || 0;
  const runs = count("attempts");
  if (runs <= count("retried_after")) return 0;
  // A run that ended in a wait has not ended its attempt.
  const isWaiting =
    state === "awaiting_children" || row.get("steps") === String(runs) || row.get("limiter")?.startsWith(`${runs} `);
  return Math.max(1, runs - count("stalled") - count("deferred") + (isWaiting && state !== "active" ? 1 : 0));
}

function originFields(row: ReadonlyMap<string, Bytes>): Pick<JobSummary, "schedulerId" | "isFromHistory"> {
  const schedulerId = schedulerIdOf(row.get("opts") ?? "");
  return {
    ...(schedulerId !== undefined && { schedulerId }),
    ...(row.has(FROM_HISTORY_FIELD) && { isFromHistory: true }),
  };
}

/** Each is absent unless it applies. */
function workflowFields(row: ReadonlyMap<string, Bytes>, state: ListedState): Partial<JobSummary> {
  const steps = row.get("steps");
  const marks = marksOf(row);
  const { hasSteps, stopReason, userReason, cleanUp } = marks;
  const blocked = blockedOf(state, row.get("blocked"));
  const isWithdrawn = userReason !== undefined && (state === "dead" || cleanUp !== undefined);
  const ofLastRun = `${row.get("attempts")} `;
  const note = row.get("limiter");
  return {
    ...(state === "scheduled" && steps !== undefined && steps === row.get("attempts") && { isSuspended: true }),
    ...(hasSteps && { isWorkflow: true }),
    ...((stopReason !== undefined || isWithdrawn) && { isCancelled: true }),
    ...(isOwedJob(marks, row.get("opts")) && { isOwed: true }),
    ...(blocked !== undefined && { blocked }),
    ...(cleanUp !== undefined && { cleanUp }),
    ...(state === "scheduled" && note?.startsWith(ofLastRun) && { limiter: textOf(note.slice(ofLastRun.length)) }),
  };
}
