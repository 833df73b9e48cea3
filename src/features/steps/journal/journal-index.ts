/**
 * The extra fields that let a large journal be read in parts (docs/protocol/steps.md, "Large journals").
 *
 * Each write logs the fields that it changes under a unique stamp, and a step whose result is not tiny gets a copy of
 * its header. Older workers write neither, which leaves a gap in the log, so that readers start over.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { type Change, entryChange, entryField, isEntryField, type StepJournal } from "./journal.ts";
import { FIELD, type JournalField, PREFIX } from "./journal-fields.ts";

/** A journal with this many pending timers counts as large, because each can resume the job. */
const TIMERS_MIN = 16;

/** How many writes the log holds. */
export const LOG_WRITES = 1000;

/** A journal is large from this size on. */
const JOURNAL_BYTES_MIN = 32_768;

/** A shorter result costs a reader less than a copy of its header would cost the server. */
const RESULT_BYTES_MIN = 128;

/** Whether the header copies can be trusted, which they cannot after an older worker's write. */
export function isIndexed(fields: ReadonlyMap<string, Bytes>): boolean {
  return fields.get(FIELD.indexedWrite) === fields.get(FIELD.writes);
}

export function logField(write: number): JournalField {
  return `${PREFIX.log}${write % LOG_WRITES}`;
}

/** Returns the stamp and the changed fields of a log entry, or `undefined` if it is not that of this write. */
export function parseLogEntry(write: number, value: Bytes | undefined): { stamp: Bytes; fields: Bytes[] } | undefined {
  const [stamp = "", ...fields] = value?.split("\0") ?? [];
  return stamp.startsWith(`${write} `) ? { stamp, fields } : undefined;
}

/** Adds those fields to the writes of one run. */
export class JournalIndex {
  readonly #createStamp: () => Bytes;
  readonly #headers: Set<Bytes>;
  /** An upper estimate of the journal's size. */
  #bytes: number;
  readonly #isFirstRun: boolean;
  #isMarked = false;
  /** The run's journal, until its steps have been checked for header copies. */
  #unchecked: StepJournal | undefined;

  /** `createStamp` must not repeat itself, even on another worker after a failover. */
  constructor(journal: StepJournal, createStamp: () => Bytes) {
    const { fields, bytes } = journal;
    this.#unchecked = journal;
    this.#isFirstRun = bytes === 0;
    this.#createStamp = createStamp;
    this.#headers = new Set([...fields.keys()].filter((field) => field.startsWith(PREFIX.header)));
    this.#bytes = fields.has(FIELD.latestStamp) || resumesOften(journal) ? JOURNAL_BYTES_MIN : bytes;
  }

  /** Returns the changes, and those to the header copies of their steps. */
  withHeaders(changes: readonly Change[]): readonly Change[] {
    for (const [, value] of changes) this.#bytes += value.length;
    if (this.#bytes < JOURNAL_BYTES_MIN) return changes;
    return [...changes, ...changes.flatMap((change) => this.#headerOf(change))];
  }

  /** Returns the copies for the steps that were stored while the journal was small, or by an older worker. */
  takeMissingHeaders(): Change[] {
    if (this.#unchecked === undefined || this.#bytes < JOURNAL_BYTES_MIN) return [];
    const { entries, fields } = this.#unchecked;
    this.#unchecked = undefined;
    const changes: Change[] = [];
    for (const [name, entry] of entries) {
      const needsCopy = (entry.result?.length ?? 0) >= RESULT_BYTES_MIN;
      if (!isIndexed(fields) || (needsCopy && !this.#headers.has(PREFIX.header + entryField(name))))
        changes.push(...this.#headerOf(entryChange(name, entry)));
    }
    return changes;
  }

  /** Returns the changes of one write, with its marks and log entry. */
  withLog(write: number, changes: Change[]): Change[] {
    return [...changes, [FIELD.indexedWrite, String(write)], ...this.#logOf(write, changes)];
  }

  #logOf(write: number, changes: Change[]): Change[] {
    if (this.#bytes < JOURNAL_BYTES_MIN || this.#isMarked) return [];
    // No worker has a copy of a journal that was empty, so its first run only marks it as large.
    this.#isMarked = this.#isFirstRun;
    if (this.#isFirstRun) return [[FIELD.latestStamp, "0"]];
    const stamp = `${write} ${this.#createStamp()}`;
    return [
      [FIELD.latestStamp, stamp],
      [logField(write), [stamp, ...changes.map(([field]) => field)].join("\0")],
    ];
  }

  #headerOf([field, value]: Change): Change[] {
    if (!isEntryField(field)) return [];
    const copy = `${PREFIX.header}${field}` as const;
    const end = value.indexOf("\n");
    const resultBytes = end < 0 ? 0 : value.length - end - 1;
    if (resultBytes < RESULT_BYTES_MIN) return this.#headers.delete(copy) ? [[copy, ""]] : [];
    this.#headers.add(copy);
    return [[copy, `${value.slice(0, end - 1)},"resultBytes":${resultBytes}}`]];
  }
}

function resumesOften({ entries }: StepJournal): boolean {
  const timers = [...entries.values()].filter(({ state, dueAt }) => state === "waiting" && dueAt !== undefined);
  return timers.length >= TIMERS_MIN;
}
