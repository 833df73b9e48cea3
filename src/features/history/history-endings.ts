/** Reads the endings of a job one by one, each with the job as it was then. */

import type { Engine } from "../../core/engine/engine.ts";
import type { AbortOptions } from "../../core/support/abort.ts";
import { assertKnownOptions, assertWhole } from "../../core/support/option-check.ts";
import { assertIdOrJobId } from "../command/id-lookup.ts";
import { Jobs } from "../command/job-commands.ts";
import type { JobPlace } from "../command/job-place.ts";
import type { QueuePlace } from "../command/queue-keys.ts";
import { type JobReader, type StoredJob, storedJob } from "../job/job.ts";
import { FROM_HISTORY_FIELD } from "../job/job-marks.ts";
import { lineText } from "../job/log-entries.ts";
import { readSteps, type StepInfo } from "../steps/reading.ts";
import { HistoryReader, jobNameOf } from "./history-reader.ts";
import { withEnding } from "./history-view.ts";
import type { EndingKind, PastJob } from "./past-job.ts";

/** A job as it was when it ended. */
export interface Ending<Job = StoredJob> {
  readonly ending: EndingKind;
  /** Identifies the ending in its queue. Later endings have higher numbers. */
  readonly sequence: number;
  /** Server milliseconds. */
  readonly finishedAt: number;
  /** Its fields are those of that time, but its methods use the job as it is now. */
  readonly job: Job;
  readonly steps: StepInfo[];
  readonly logs: string[];
}

/** Options of `getEndings`. */
export interface EndingsOptions extends AbortOptions {
  /** The most endings in a page, 1 to 100; default 100. */
  readonly limit?: number | undefined;
  /** Returns only earlier endings. Pass the `sequence` of a page's first ending, until a page is empty. */
  readonly before?: number | undefined;
}

export const ENDINGS_MAX = 100;

/** A page has the ending that takes it past this size, and no earlier one. */
const PAGE_BYTES = 16 * 2 ** 20;

/** Returns the newest endings of a job, or of all runs of a `jobId`, oldest first. */
export async function readEndings(
  source: QueuePlace & JobReader,
  idOrAlias: string,
  options: EndingsOptions,
): Promise<Ending[]> {
  assertKnownOptions(options, {
    owner: "getEndings",
    known: ["limit", "before", "signal"],
    foreign: { cursor: "use before" },
  });
  const { limit = ENDINGS_MAX, before = Number.MAX_SAFE_INTEGER } = options;
  assertWhole(limit, "limit", { min: 1, max: ENDINGS_MAX });
  assertWhole(before, "before", { min: 1, max: Number.MAX_SAFE_INTEGER });
  assertIdOrJobId(idOrAlias);
  const reader = await HistoryReader.required(source);
  if (reader === undefined) return [];
  const endings: Ending[] = [];
  for (const past of await reader.endings(jobNameOf(idOrAlias), before, { rows: limit, bytes: PAGE_BYTES })) {
    const place = { engine: source.engine, queue: source.queue, history: reader.history };
    endings.unshift(await withEnding(place, past, (engine) => describe({ ...source, engine }, past)));
  }
  return endings;
}

/**
 * Calls `read` with a view of `engine` that shows a job as it was at one ending. Returns `undefined` if it has no
 * ending with that number.
 */
export async function readAtEnding<Found>(
  engine: Engine,
  { id, queueName: queue, sequence }: JobPlace & { readonly sequence: number },
  read: (view: Engine, ending: EndingKind) => Promise<Found>,
): Promise<Found | undefined> {
  const reader = await HistoryReader.required({ engine, queue });
  const [past] = (await reader?.endings({ id }, sequence + 1, { rows: 1, bytes: 1 })) ?? [];
  if (reader === undefined || past?.sequence !== sequence) return undefined;
  return await withEnding({ engine, queue, history: reader.history }, past, (view) => read(view, past.ending));
}

async function describe(source: QueuePlace & JobReader, { id, ending, sequence, fields }: PastJob): Promise<Ending> {
  const { engine, queue, codec, payloadBytesMax } = source;
  const steps = await readSteps(engine, { id, queueName: queue }, (bytes) =>
    codec.decodeResult(bytes, payloadBytesMax),
  );
  const lines = await new Jobs(engine).getLogs(queue, id);
  return {
    ending,
    sequence,
    finishedAt: Number(fields.get("finished_at")),
    job: await storedJob(source, id, new Map(fields).set(FROM_HISTORY_FIELD, "1")),
    steps: steps === "gone" ? [] : steps,
    logs: lines === "gone" ? [] : lines.map((line) => lineText(line, codec.texts)),
  };
}
