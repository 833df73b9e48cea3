/** Finds the completed work that a retry discards without undoing it, in a workflow and in the jobs that it called. */

import type { Engine } from "../../../core/engine/engine.ts";
import type { JobPlace } from "../../command/job-place.ts";
import { isOwnChild, placeOf } from "../../flow/read/flow-children.ts";
import { rowState } from "../../flow/read/flow-parents.ts";
import { isUndone, type Named } from "../../steps/editing.ts";
import { readIntactJournal, readOwnChildren, type StepChild, type StepJournal } from "../../steps/reading.ts";
import { readPermitted } from "./superseded-children.ts";

/** The functions and calls that have not been undone. The children of `context.children` keep their results. */
export function workNotUndone(journal: StepJournal): Named[] {
  return [...journal.entries].filter(
    ([name, { kind, hook }]) => (kind === "run" || kind === "call") && hook !== true && !isUndone(journal, name),
  );
}

/** Returns `job` if one of its `discarded` steps has completed, or else the called jobs that have completed work. */
export async function readRepeatedWork(
  engine: Engine,
  job: JobPlace,
  discarded: readonly Named[],
): Promise<JobPlace[]> {
  if (discarded.some(([, { state, childCompleted }]) => state === "completed" || childCompleted)) return [job];
  const children = discarded.flatMap(([, { child }]) => child ?? []);
  return await readPermitted(children, (child) => readWorkOfChild(engine, child));
}

/** A replaced child loses all its steps and children. An unfinished one is cancelled first, which runs its undos. */
async function readWorkOfChild(engine: Engine, recorded: StepChild): Promise<JobPlace[]> {
  if (!(await isOwnChild(engine, recorded))) return [];
  const child = placeOf(recorded);
  const state = await rowState(engine, child);
  if (state === "completed" || (await readOwnChildren(engine, child, "done")).length > 0) return [child];
  const journal = await readIntactJournal(engine, child);
  const steps = journal === undefined ? [] : workNotUndone(journal);
  return await readRepeatedWork(
    engine,
    child,
    state === "dead" ? steps : steps.filter(([, { undo }]) => undo !== true),
  );
}
