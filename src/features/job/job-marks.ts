/**
 * The one reader of the fields in which a job hash records a cancellation and its clean-up. Start here:
 * docs/internals/recovery.md has the states as a diagram, and says who sets and clears each mark.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { CLEAN_UP_DECLARED, JOURNAL_COMMITTED, ONLY_MESSAGES } from "../../protocol/shared-values.ts";
import { stopCauseOf, undosOf } from "../../transition/store/facts.ts";
import { stepsKey, withdrawnIndexKey } from "../../transition/store/keys.ts";
import { type JobPlace, readFields } from "../command/job-place.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import type { StopCause } from "./stop-cause.ts";

/** The field that marks a reader's copy of a past job. No server stores it. */
export const FROM_HISTORY_FIELD = "from_history";

/** A job's state as a user would describe it. */
export type JobStatus =
  | "gone"
  | "completed"
  /** It waits or runs. */
  | "in_progress"
  /** It has been told to stop, and is not dead yet. */
  | "cancelling"
  /** It has failed for good, and its undos are running. */
  | "undoing"
  /** Dead of an error, and nothing was undone. */
  | "failed"
  /** Dead of an error, and its clean-up has succeeded. */
  | "undone"
  /** Dead without steps, because a deadline or its parent stopped it. */
  | "aborted"
  /** Dead, and a user cancelled it before or after that. Also a workflow that a deadline or its parent stopped. */
  | "cancelled"
  /** Dead, and an undo or a clean-up step has failed or never ran. */
  | "clean_up_failed";

/** The decoded marks of one job. */
export interface JobMarks {
  readonly status: JobStatus;
  /** The protocol's state; `undefined` if the job is gone. */
  readonly state: string | undefined;
  /** It has started a step. A job that has only been sent messages has not. */
  readonly hasSteps: boolean;
  /** Why it was told to stop while it was unfinished: by a user, a deadline or its parent. */
  readonly stopReason: Bytes | undefined;
  /** Set together with `stopReason`. */
  readonly stopCause: StopCause | undefined;
  /** The reason that a user gave for cancelling it, even if it was dead or ending by then. */
  readonly userReason: Bytes | undefined;
  /** Its parent has given up on it. */
  readonly isAbandoned: boolean;
  readonly cleanUp: CleanUpState | undefined;
  /** It has undos that have not succeeded, whether or not they are due. */
  readonly hasUndosLeft: boolean;
  /** Its clean-up is running or has failed. */
  readonly areUndosDue: boolean;
}

/** The fields that {@link marksOf} needs. */
export const MARK_FIELDS: readonly string[] = [
  "state",
  "steps",
  "cancel",
  "withdrawn",
  "abandoned",
  "clean_up",
  "cancel_cause",
];

/** Decodes a job hash. */
export function marksOf(row: ReadonlyMap<string, Bytes | undefined>): JobMarks {
  const [state, steps, stopReason, userReason, abandoned, cleanUp, record] = MARK_FIELDS.map((field) => row.get(field));
  const undos = undosOf(state ?? false, cleanUp ?? false);
  const marks = {
    state,
    hasSteps: steps !== undefined && steps !== ONLY_MESSAGES,
    stopReason,
    stopCause:
      stopReason === undefined
        ? undefined
        : (stopCauseOf(stopReason, record ?? false, userReason ?? false) as StopCause),
    userReason,
    isAbandoned: abandoned !== undefined,
    cleanUp: cleanUpOf(state, cleanUp),
    hasUndosLeft: undos !== "none",
    areUndosDue: undos === "due",
  };
  return { ...marks, status: statusOf(marks, cleanUp === "running") };
}

/** Reads a job's marks, and the fields `more` under their own names, with one command. */
export async function readMarks<Field extends string = never>(
  engine: Engine,
  job: JobPlace,
  ...more: Field[]
): Promise<JobMarks & Record<Field, Bytes | undefined>> {
  const fields = [...MARK_FIELDS, ...more];
  const values = await readFields(engine, job, ...fields);
  const row = new Map(fields.map((field, at) => [field, values[at]]));
  const others = Object.fromEntries(more.map((field) => [field, row.get(field)])) as Record<Field, Bytes | undefined>;
  return { ...others, ...marksOf(row) };
}

/** How far a job's clean-up is. */
export type CleanUpState = "running" | "done" | "failed";

/** A job that died with undos still to run, as after a forced cancellation, has a failed clean-up. */
export function cleanUpOf(state: string | undefined, field: string | undefined): CleanUpState | undefined {
  if (field === undefined) return undefined;
  if (state === "dead") return field === "done" ? "done" : "failed";
  return field === CLEAN_UP_DECLARED || state === "completed" ? undefined : "running";
}

/** Returns the cause of a cancellation of which a reply has only the reason. Most reasons need no read. */
export async function readStopCause(engine: Engine, job: JobPlace, reason: string): Promise<StopCause> {
  const assumed = unrecordedCause(reason);
  return assumed === "requested" ? assumed : ((await readMarks(engine, job)).stopCause ?? assumed);
}

/** The cause of a cancellation that has no record of one. A deadline always has this cause's fixed reason. */
export function unrecordedCause(reason: string): StopCause {
  return stopCauseOf(reason, false, false) as StopCause;
}

/** Whether a commit has discarded every undo so far. The job hash still says that they are declared. */
export async function hasCommittedAll(engine: Engine, { id, queueName }: JobPlace): Promise<boolean> {
  return (await engine.command(["HGET", stepsKey(new QueueKeys(queueName).row(id)), JOURNAL_COMMITTED])) !== null;
}

/** Whether a job had completed, and its rerun has kept steps with an undo. A retry of its clean-up would undo them. */
export async function hasKeptSteps(engine: Engine, { id, queueName }: JobPlace): Promise<boolean> {
  return (await engine.command(["HGET", stepsKey(new QueueKeys(queueName).row(id)), "w:kept"])) !== null;
}

/** Whether a job has died in such a rerun. */
export async function isFailedRerun(engine: Engine, job: JobPlace): Promise<boolean> {
  return (await readMarks(engine, job)).status === "clean_up_failed" && (await hasKeptSteps(engine, job));
}

/** When a user cancelled a parent or a child, or 0 if its queue does not remember that. This outlasts the job. */
export async function readUserCancelledAt(engine: Engine, { id, queueName }: JobPlace): Promise<number> {
  return Number(await engine.command(["ZSCORE", withdrawnIndexKey(new QueueKeys(queueName).base), id]));
}

/** Whether a job is on its way to `dead`. */
export function isEnding({ status }: JobMarks): boolean {
  return status === "cancelling" || status === "undoing";
}

function statusOf(marks: Omit<JobMarks, "status">, isUndoing: boolean): JobStatus {
  const { state, hasSteps, stopReason, userReason, cleanUp } = marks;
  if (state === undefined) return "gone";
  if (state === "completed") return "completed";
  if (state !== "dead") {
    if (stopReason !== undefined) return "cancelling";
    return isUndoing ? "undoing" : "in_progress";
  }
  if (cleanUp === "failed") return "clean_up_failed";
  if (userReason !== undefined) return "cancelled";
  if (stopReason !== undefined) return hasSteps ? "cancelled" : "aborted";
  return cleanUp === "done" ? "undone" : "failed";
}
