/** Lets an operator end one sleep or backoff of a workflow. A promotion ends them all. */

import type { Engine } from "../../core/engine/engine.ts";
import { sleep } from "../../core/support/sleep.ts";
import { JOURNAL_CHANGES_MAX } from "../../protocol/shared-values.ts";
import type { JobPlace } from "../command/job-place.ts";
import { readMarks } from "../job/job-marks.ts";
import { applyOperatorChanges, entryChange, isTimed } from "../steps/editing.ts";
import { decidedWaits, isBlocked, type StepEntry, type StepJournal } from "../steps/reading.ts";
import { hasRetry, openJournal, wrongState } from "./open-journal.ts";

/** Only its worker may write to the journal of a running job, so the change waits five seconds for a suspension. */
const POLL_MS = 50;
const POLLS_MAX = 100;

/** `step` is the name in the journal. `check` sees the journal that is about to be changed, and can throw. */
interface Timer {
  readonly step: string;
  readonly check: (journal: StepJournal) => void;
}

/**
 * Returns `not_waiting` if the step has no sleep or backoff that is still to end.
 *
 * @throws EchoMQError `job_removed` or `state`.
 */
export async function endTimer(engine: Engine, job: JobPlace, { step, check }: Timer): Promise<"ok" | "not_waiting"> {
  for (let polls = 0; polls < POLLS_MAX; polls += 1) {
    if (polls > 0) await sleep(engine.ports.clock, POLL_MS);
    const marks = await readMarks(engine, job);
    if (marks.state === "active") continue;
    const { journal, state, now, tryAmend } = await openJournal(engine, job);
    if (state === "dead" || state === "completed") return "not_waiting";
    if (hasRetry(journal)) throw wrongState(job, "has been retried. Try again once a worker has run it.");
    if (isBlocked(journal)) throw wrongState(job, "is blocked.");
    // Otherwise the next run would apply an earlier `changeDelay` to this step too.
    const moved = applyOperatorChanges(journal).flat();
    if (moved.length >= JOURNAL_CHANGES_MAX) throw wrongState(job, "has too many rescheduled steps. Promote it.");
    const entry = journal.entries.get(step);
    const isOver = decidedWaits(journal, { now, isCancelled: marks.stopReason !== undefined }).has(step);
    if (entry === undefined || isOver || !hasTimer(entry, now)) return "not_waiting";
    check(journal);
    if (await tryAmend([...moved, entryChange(step, { ...entry, dueAt: now })])) return "ok";
  }
  throw wrongState(job, "is running a step. Try again when it waits.");
}

function hasTimer(entry: StepEntry, now: number): boolean {
  const { state, lost, limiter, dueAt = 0 } = entry;
  return isTimed(entry) && state === "waiting" && lost !== true && limiter === undefined && dueAt > now;
}
