/** What a history says about a folder's trouble. Without a folder, nothing is refused or damaged. */

import { type Call, type Facts, type Moment, NEVER, type Run } from "../facts.ts";

export const FULL_CODES = /^(?:out_of_memory|not_stored)$/;

export function isNotRead({ code, message }: { code: string; message: string }): boolean {
  return code === "not_stored" && message.includes("could not read a value");
}

/** A run's large step result was refused at `from`. At `to`, it was stored or the run was aborted. */
export interface Wait {
  readonly run: Run;
  readonly from: Moment;
  readonly to: Moment;
}

export function waitsForSpace(facts: Facts): Wait[] {
  return facts.runs.flatMap((run) => {
    const from = facts.eventsOf("refused").find((event) => event.run === run.run);
    if (from === undefined || from.order > (run.abort ?? NEVER).order) return [];
    const stored = facts.eventsOf("result stored").find((event) => event.run === run.run);
    return [{ run, from, to: stored ?? run.abort ?? NEVER }];
  });
}

/** Whether a write of the run's steps was refused before the run was aborted. */
export function wasHeldUp(facts: Facts, { id, start, abort }: Run): boolean {
  const isBetween = (order: number) => order > start.order && order < (abort ?? NEVER).order;
  return facts.eventsOf("refused").some((each) => each.id === id && isBetween(each.order));
}

export function isRefusedWhileFull(facts: Facts, { error, begin, end }: Call): boolean {
  const [filled = NEVER, freed = NEVER] = facts.eventsOf("disk");
  return FULL_CODES.test(error?.code ?? "") && end.order > filled.order && begin.order < freed.order;
}

/** Whether a call failed as documented, because it needed a value while reads were failing. */
export function isRefusedWhileUnreadable(facts: Facts, { error, begin, end }: Call): boolean {
  const [failed = NEVER, recovered = NEVER] = facts.eventsOf("reads");
  return error !== undefined && isNotRead(error) && end.order > failed.order && begin.order < recovered.order;
}

/** Whether the job's large step was undone between the start of a run and `until`. */
export function isUndone(facts: Facts, { id, start }: Run, until: Moment): boolean {
  const runs = facts.runsOf(id).map(({ run }) => run);
  const isBetween = (order: number) => order > start.order && order < until.order;
  return facts
    .eventsOf("clean-up")
    .some(({ of, run, order }) => of === "undo" && runs.includes(run) && isBetween(order));
}

/** Whether the folder's log names the job. */
export function isDamaged(facts: Facts, id: string | undefined): boolean {
  return facts.eventsOf("damage").some((damage) => damage.id === id);
}

/** Whether the log names the job, or one that it depends on. */
export function isHarmed(facts: Facts, { id, label = "" }: { id: string; label?: string | undefined }): boolean {
  const job = facts.jobs.get(label);
  const below = job === undefined ? [] : [...facts.descendantsOf(job)].flatMap((each) => [...facts.idsOf(each)]);
  return [id, ...below].some((each) => isDamaged(facts, each));
}

/** Whether a call failed because its job is damaged. Such a job cannot run its undos either. */
export function isAboutDamagedJob(facts: Facts, { error, id }: Call): boolean {
  return /^(?:folder_damaged|clean_up_failed)$/.test(error?.code ?? "") && isDamaged(facts, id);
}
