/** A job stores the times of its last run. For a workflow that has resumed, this adds the work of its earlier steps. */

import type { Engine } from "../../core/engine/engine.ts";
import type { JobSummary } from "../../features/search/job-summary.ts";
import { PAGE_JOURNAL_BYTES_MAX } from "../../features/search/workflow-steps.ts";
import {
  counterOf,
  FIELD,
  isUnreadableJournal,
  readOutline,
  StepCommands,
  type StepEntry,
  type WorkTimes,
} from "../../features/steps/reading.ts";

type Span = readonly [from: number, to: number];

/** Reads the run time of one page of jobs. */
export class WorkTimeReader {
  readonly #engine: Engine;
  #bytesLeft = PAGE_JOURNAL_BYTES_MAX;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** Returns `undefined` for an unfinished job, and if its steps are damaged or exceed the page's budget. */
  async read(queueName: string, job: JobSummary): Promise<number | undefined> {
    const { id, isWorkflow, attempts: runs, startedAt = 0, durationMs } = job;
    if (durationMs === undefined || isWorkflow !== true || runs < 2) return durationMs;
    if (this.#bytesLeft <= 0) return undefined;
    const read = await readOutline(new StepCommands(this.#engine, { id, queueName }), "headers").catch(
      (error: unknown) => {
        if (isUnreadableJournal(error)) return "gone" as const;
        throw error;
      },
    );
    if (read === "gone") return undefined;
    const { journal } = read;
    this.#bytesLeft -= journal.bytes + counterOf(journal, FIELD.omitted);
    return coveredMs([[startedAt, startedAt + durationMs], ...[...journal.entries.values()].flatMap(workOf)]);
  }
}

function workOf(entry: StepEntry): Span[] {
  const { kind, state, failures = [], aborted } = entry;
  if (kind !== "run" && kind !== "undo") return [];
  const attempts = state === "completed" && entry.byOperator !== true ? [...failures, entry] : failures;
  return [
    ...attempts.flatMap(({ startedAt, finishedAt = startedAt, work }) =>
      spansOf(work ?? [finishedAt - startedAt], finishedAt),
    ),
    ...(aborted === undefined ? [] : spansOf(aborted.work, aborted.at)),
  ];
}

/** Every second length is a wait for a permit. */
function spansOf(work: WorkTimes, endedAt: number): Span[] {
  let from = endedAt;
  return work.toReversed().flatMap((ms, at): Span[] => {
    from -= ms;
    return at % 2 === 0 ? [[from, from + ms]] : [];
  });
}

/** Time in which several steps ran counts once, as it does in a job that never waits. */
function coveredMs(spans: Span[]): number {
  let [total, end] = [0, 0];
  for (const [from, to] of spans.sort(([a], [b]) => a - b)) {
    total += Math.max(0, to - Math.max(from, end));
    end = Math.max(end, to);
  }
  return total;
}
