/** Keeps the steps of the jobs that viewers have open, so that polling an unchanged run reads none of them. */

import type { Engine } from "../../core/engine/engine.ts";
import { type JobPlace, readFields } from "../../features/command/job-place.ts";
import { FROM_HISTORY_FIELD } from "../../features/job/job-marks.ts";
import {
  byStart,
  FIELD,
  readOutline,
  StepCommands,
  type StoredJournal,
  withOutlineReader,
} from "../../features/steps/reading.ts";
import { digest } from "./facts.ts";

/** The cache keeps the steps of this many jobs, up to {@link BYTES_MAX} in total. */
const JOURNALS_MAX = 50;
const BYTES_MAX = 32 * 2 ** 20;

/** What an operator has asked for. A reader applies these to the steps of the journal that it gets. */
const OPERATOR_MARKS = [FIELD.retry, FIELD.from, FIELD.due, FIELD.backoffEnd];

/** Every write of a worker changes the first two. The others are what the server changes by itself. */
const MARKS = [
  FIELD.writes,
  FIELD.latestStamp,
  FIELD.epoch,
  FIELD.sent,
  FIELD.buffered,
  FIELD.running,
  FIELD.dying,
  FIELD.cancelAt,
  FIELD.busyAtCalls,
  ...OPERATOR_MARKS,
];

type Outline = StoredJournal | "gone";

/** A cache of journals without their results. An entry is used only while its job has the same stamp. */
export class OutlineCache {
  readonly #engine: Engine;
  /** The least recently used comes first. */
  readonly #entries = new Map<string, { readonly stamp: string; readonly outline: StoredJournal }>();
  /** The reads in flight, by job and stamp. A page sends several requests at once that need the same steps. */
  readonly #reads = new Map<string, Promise<Outline>>();

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** Returns text that changes whenever the job's state or journal does, and when it leaves memory. */
  async readStamp(job: JobPlace): Promise<string> {
    const values = await Promise.all([
      readFields(this.#engine, job, "state", "attempts", "finished_at", FROM_HISTORY_FIELD),
      new StepCommands(this.#engine, job).readFields(MARKS),
    ]);
    return digest(values);
  }

  /** The stamp is read first, so a change in between only causes another read. The outline's `now` may be old. */
  async read(job: JobPlace, knownStamp?: string): Promise<Outline> {
    const stamp = knownStamp ?? (await this.readStamp(job));
    const key = `${job.id}:${job.queueName}`;
    const known = this.#entries.get(key);
    const outline = known?.stamp === stamp ? known.outline : await this.#readOnce(job, `${stamp}:${key}`);
    this.#entries.delete(key);
    if (outline === "gone") return outline;
    this.#entries.set(key, { stamp, outline });
    this.#trim();
    const { entries, fields } = outline.journal;
    const own = OPERATOR_MARKS.some((mark) => fields.has(mark)) ? new Map(entries) : entries;
    return { ...outline, journal: { ...outline.journal, entries: own, fields: new Map(fields) } };
  }

  /** Runs `read` so that the library's own reads of outlines, such as those of `explain`, use this cache. */
  during<Result>(read: () => Result): Result {
    return withOutlineReader((job) => this.read(job), read);
  }

  #readOnce(job: JobPlace, key: string): Promise<Outline> {
    const start = () => readOutline(new StepCommands(this.#engine, job), "headers").then(inStartOrder);
    const read = () => withOutlineReader(undefined, start).finally(() => this.#reads.delete(key));
    return this.#reads.getOrInsertComputed(key, read);
  }

  #trim(): void {
    let bytes = [...this.#entries.values()].reduce((sum, { outline }) => sum + outline.journal.bytes, 0);
    for (const [key, { outline }] of this.#entries) {
      if (bytes <= BYTES_MAX && this.#entries.size <= JOURNALS_MAX) return;
      this.#entries.delete(key);
      bytes -= outline.journal.bytes;
    }
  }
}

/** Each reader sorts the steps in this order, which is quick if they are in it already. */
function inStartOrder(outline: Outline): Outline {
  if (outline === "gone") return outline;
  const sorted = [...outline.journal.entries].sort(([, a], [, b]) => byStart(a, b));
  return { ...outline, journal: { ...outline.journal, entries: new Map(sorted) } };
}
