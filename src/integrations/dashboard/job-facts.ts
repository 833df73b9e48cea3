/** The facts of a job, and the words for a change of each. */

import type { Engine } from "../../core/engine/engine.ts";
import type { JobPlace } from "../../features/command/job-place.ts";
import { FROM_HISTORY_FIELD, readMarks } from "../../features/job/job-marks.ts";
import { mayComplete } from "../../features/recovery/complete-by-hand.ts";
import { byStart, type CancelForecast, FIELD, StepCommands, type StepJournal } from "../../features/steps/reading.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { type Describe, digest, type Facts } from "./facts.ts";
import { namePattern } from "./short-names.ts";

/** Only so many of the oldest undos are compared, or a workflow that keeps adding more could never be cancelled. */
const UNDOS_MAX = 20;

const PHASES: Readonly<Record<string, string>> = {
  gone: "is no longer stored: it has finished or was removed",
  completed: "has completed",
  dead: "is dead now",
  blocked: "is blocked now",
  in_progress: "is waiting or running now",
  cancelling: "has been cancelled",
  undoing: "has failed, and is cleaning up",
};

const OTHER_UNDOS = "The job has moved on, and a cancellation now runs other undos than those that were listed.";

/** By the part of a fact's name before any colon. */
const CHANGES: Readonly<Record<string, string>> = {
  retries: "The job has been retried since this was shown.",
  cancelled: "The job has been cancelled since this was shown.",
  hasSteps: "The job has started its steps since this was shown.",
  active: "The job is running now.",
  runs: "The job has run since this was shown.",
  payload: "The payload has been changed since this form was opened.",
  objections: "The retry has other risks than those that were shown.",
  undos: OTHER_UNDOS,
  undo: OTHER_UNDOS,
  doubts: "A commit step has started or ended since this was shown. Check what may have happened.",
  wait: "The job has received a message for this wait since this was shown, or its wait has changed.",
  timer: "The step has gone on since this was shown, and now has another sleep or backoff.",
  step: "The step has been completed or has changed since this was shown.",
};

export const describeJob: Describe = (name, { now }) =>
  name === "phase" ? `The job ${PHASES[now]}.` : (CHANGES[name.split(":")[0] ?? ""] ?? "");

/** Read these before what the page shows. A change in between then causes a refusal, and not a wrong action. */
export async function readJobFacts(engine: Engine, job: JobPlace) {
  const [marks, rewind] = await Promise.all([
    readMarks(engine, job, "attempts", "retried_after", "finished_at", "blocked", FROM_HISTORY_FIELD),
    new StepCommands(engine, job).readFields([FIELD.epoch, FIELD.from]),
  ]);
  const { state, status, retried_after: retriedAfter } = marks;
  const isFinished = state === "dead" || state === "completed";
  const isBlocked = !isFinished && marks.blocked !== undefined;
  return {
    phase: isFinished ? state : isBlocked ? "blocked" : status,
    // A blocked job is retried from a step without being requeued.
    retries: digest([retriedAfter, isFinished && marks.finished_at, isBlocked && rewind]),
    cancelled: String(marks.userReason !== undefined),
    hasSteps: String(marks.hasSteps),
    active: state === "active" ? "true" : "",
    runs: marks.attempts ?? "",
    ...(marks[FROM_HISTORY_FIELD] !== undefined && { past: "true" }),
  };
}

/**
 * `wait:NAME` for each name of a message, `timer:NAME` for each sleep and backoff, and `step:NAME` for each step that
 * can be completed by hand.
 */
export function stepFacts(journal: StepJournal): Facts {
  const parts = new Map<string, unknown[]>();
  const note = (name: string, ...values: unknown[]) => parts.getOrInsert(name, []).push(values);
  /** By a message's name: all the names that its waits accept. An unread approval also outdates a rejection. */
  const outdated = new Map<string, Set<string>>();
  for (const [name, entry] of [...journal.entries].sort(([, a], [, b]) => byStart(a, b))) {
    const { state, kind, startedAt, dueAt, failed } = entry;
    const names = (state === "waiting" && entry.for) || [];
    for (const awaited of names) {
      note(`wait:${awaited}`, name, startedAt);
      outdated.set(awaited, new Set([...(outdated.get(awaited) ?? []), ...names]));
    }
    if (state === "waiting" && kind !== "wait" && dueAt !== undefined) note(`timer:${name}`, startedAt, failed);
    if (mayComplete(journal, entry)) note(`step:${name}`, state, entry.byOperator && entry.finishedAt);
  }
  for (const { name, number } of journal.messages)
    for (const each of outdated.get(name) ?? [name]) note(`wait:${each}`, number);
  return Object.fromEntries([...parts].map(([name, values]) => [name, digest(values)]));
}

/**
 * `undo:NAME` for each undo or hook that may run, `undos` for their kinds, and `doubts` for the commits beside them. A
 * loop adds undos faster than an operator can confirm, so one more of a listed kind changes none of these.
 */
export function cancelFacts({ undos, inDoubt }: CancelForecast): Facts {
  const oldest = undos.filter(({ fate }) => fate !== "kept").slice(-UNDOS_MAX);
  if (oldest.length === 0) return {};
  const kindsOf = (steps: readonly { name: string }[]) =>
    digest([...new Set(steps.map(({ name }) => namePattern(name)))].sort());
  return {
    undos: kindsOf(oldest),
    ...Object.fromEntries(oldest.map(({ name, fate }) => [`undo:${name}`, fate])),
    ...(inDoubt.length > 0 && { doubts: kindsOf(inDoubt) }),
  };
}

export function payloadFacts(stored: Bytes | undefined): Facts {
  return { payload: digest(stored ?? "") };
}
