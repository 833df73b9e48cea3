/** Reads which step functions of a job are running, and adds them to a list of its stored steps. */

import type { Engine } from "../../../core/engine/engine.ts";
import { type JobPlace, readFields } from "../../command/job-place.ts";
import { publicName } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import { parseRunningNote } from "../journal/running-note.ts";
import type { StoredJournal } from "../journal/step-commands.ts";
import type { StepInfo } from "./read-steps.ts";

/** A step or undo whose current attempt began at `runningSince`. */
export interface RunningFunction {
  readonly name: string;
  readonly kind: "run" | "undo";
  readonly runningSince: number;
}

/** A step that may be running. */
export type LiveStep<Result = unknown> = StepInfo<Result> & { readonly runningSince?: number };

const UNSTORED = {
  state: "waiting",
  finishedAt: undefined,
  dueAt: undefined,
  attempts: 0,
  failures: [],
  result: undefined,
  decodeError: undefined,
  for: undefined,
  message: undefined,
  winner: undefined,
  child: undefined,
} as const;

/** Returns up to 20 functions that have run for about a second, oldest first. */
export async function readRunning(
  engine: Engine,
  job: JobPlace,
  { state, journal }: StoredJournal,
): Promise<RunningFunction[]> {
  const note = journal.fields.get(FIELD.running);
  if (state !== "active" || note === undefined) return [];
  const [token] = await readFields(engine, job, "attempts");
  return parseRunningNote(note, Number(token))
    .filter(([name]) => (journal.entries.get(name)?.state ?? "waiting") === "waiting")
    .map(([name, runningSince]) => ({
      name: publicName(name),
      kind: name === publicName(name) ? "run" : "undo",
      runningSince,
    }));
}

/** An undo has the name of its step, so the kind counts too. */
export function isSameStep(a: Pick<StepInfo, "name" | "kind">, b: Pick<StepInfo, "name" | "kind">): boolean {
  return a.name === b.name && a.kind === b.kind;
}

/** Marks the stored steps that are running, and appends those that are not stored yet. */
export function withRunning<Result>(
  steps: readonly StepInfo<Result>[],
  running: readonly RunningFunction[],
): LiveStep<Result>[] {
  const marked = steps.map((step) => {
    const found = step.state === "waiting" && running.find((each) => isSameStep(each, step));
    return found ? { ...step, ...found, dueAt: undefined, limiter: undefined } : step;
  });
  const unstored = running.filter((each) => !steps.some((step) => isSameStep(each, step)));
  return [...marked, ...unstored.map((each) => ({ ...UNSTORED, ...each, startedAt: each.runningSince }))];
}
