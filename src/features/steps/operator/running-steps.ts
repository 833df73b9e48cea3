/** Reads which step functions of a job are running, and adds them to a list of its stored steps. */

import type { Engine } from "../../../core/engine/engine.ts";
import { type JobPlace, readFields } from "../../command/job-place.ts";
import { publicName } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import { parseRunningNote } from "../journal/running-note.ts";
import type { StoredJournal } from "../journal/step-commands.ts";
import { infoOf, type StepInfo } from "./read-steps.ts";

/** A step or undo whose current attempt began at `runningSince`. */
export interface RunningFunction {
  readonly name: string;
  readonly kind: "run" | "undo";
  readonly runningSince: number;
}

/** A step that may be running. */
export type LiveStep<Result = unknown> = StepInfo<Result> & { readonly runningSince?: number };

/** What a job is doing right now. */
export interface Activity {
  /** Up to 20 functions that have run for about a second, oldest first. */
  readonly running: RunningFunction[];
  /** How many of its steps wait for a permit of each limiter, whether in the worker or as stored steps. */
  readonly permits: { readonly limiter: string; readonly count: number }[];
}

/** Costs one read if the job's worker has left a note of its running steps, and otherwise none. */
export async function readActivity(engine: Engine, job: JobPlace, read: StoredJournal): Promise<Activity> {
  const { state, journal } = read;
  const stored = state === "active" ? journal.fields.get(FIELD.running) : undefined;
  const [token] = stored === undefined ? [] : await readFields(engine, job, "attempts");
  const note = stored === undefined ? undefined : parseRunningNote(stored, Number(token));
  const working = new Map(
    note?.steps.filter(([name]) => (journal.entries.get(name)?.state ?? "waiting") === "waiting"),
  );
  const counts = new Map(note?.permits);
  for (const [name, { limiter, state: own }] of state === "dead" || state === "completed" ? [] : journal.entries) {
    if (limiter !== undefined && own === "waiting" && !working.has(name))
      counts.set(limiter, (counts.get(limiter) ?? 0) + 1);
  }
  return {
    running: [...working].map(([name, runningSince]) => ({
      name: publicName(name),
      kind: name === publicName(name) ? "run" : "undo",
      runningSince,
    })),
    permits: [...counts].map(([limiter, count]) => ({ limiter, count })),
  };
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
  return [...marked, ...unstored.map(unstoredStep)];
}

function unstoredStep({ name, kind, runningSince }: RunningFunction): LiveStep<never> {
  const entry = { kind, state: "waiting", index: 0, after: 0, startedAt: runningSince } as const;
  return { ...infoOf(name, entry), result: undefined, runningSince };
}
