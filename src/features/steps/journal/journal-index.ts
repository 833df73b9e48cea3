/**
 * The extra fields that let a large journal be read in parts (docs/protocol/steps.md, "Large journals").
 *
 * Each write logs the fields that it changes under a unique stamp, and a step with a large result gets a copy of its
 * header. Older workers write neither, which leaves a gap in the log, so that readers start over.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { type Change, isEntryField, type Journal } from "./journal.ts";

/** The field with the stamp of the latest logged write. It marks the journal as large. */
export const LATEST_STAMP = "w:large";

/** The prefixes of the log's fields and of header copies. */
export const LOG_PREFIX = "w:log:";
export const HEADER_PREFIX = "w:h:";

/** A journal with this many pending timers counts as large, because each can resume the job. */
const TIMERS_MIN = 16;

/** How many writes the log holds. */
export const LOG_WRITES = 1000;

/** A journal is large from this size on, and a result from that one. */
const JOURNAL_BYTES_MIN = 32_768;
const RESULT_BYTES_MIN = 1024;

export function logField(write: number): Bytes {
  return `${LOG_PREFIX}${write % LOG_WRITES}`;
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

  /** `createStamp` must not repeat itself, even on another worker after a failover. */
  constructor(journal: Journal, createStamp: () => Bytes) {
    const { fields, bytes } = journal;
    this.#isFirstRun = bytes === 0;
    this.#createStamp = createStamp;
    this.#headers = new Set([...fields.keys()].filter((field) => field.startsWith(HEADER_PREFIX)));
    this.#bytes = fields.has(LATEST_STAMP) || resumesOften(journal) ? JOURNAL_BYTES_MIN : bytes;
  }

  /** Returns the changes, and those to the header copies of their steps. */
  withHeaders(changes: readonly Change[]): readonly Change[] {
    for (const [, value] of changes) this.#bytes += value.length;
    if (this.#bytes < JOURNAL_BYTES_MIN) return changes;
    return [...changes, ...changes.flatMap((change) => this.#headerOf(change))];
  }

  /** Returns the changes of one write, and its log entry. */
  withLog(write: number, changes: Change[]): Change[] {
    if (this.#bytes < JOURNAL_BYTES_MIN || this.#isMarked) return changes;
    // No worker has a copy of a journal that was empty, so its first run only marks it as large.
    this.#isMarked = this.#isFirstRun;
    if (this.#isFirstRun) return [...changes, [LATEST_STAMP, "0"]];
    const stamp = `${write} ${this.#createStamp()}`;
    return [
      ...changes,
      [LATEST_STAMP, stamp],
      [logField(write), [stamp, ...changes.map(([field]) => field)].join("\0")],
    ];
  }

  #headerOf([field, value]: Change): Change[] {
    if (!isEntryField(field)) return [];
    const copy = HEADER_PREFIX + field;
    const end = value.indexOf("\n");
    const resultBytes = end < 0 ? 0 : value.length - end - 1;
    if (resultBytes < RESULT_BYTES_MIN) return this.#headers.delete(copy) ? [[copy, ""]] : [];
    this.#headers.add(copy);
    return [[copy, `${value.slice(0, end - 1)},"resultBytes":${resultBytes}}`]];
  }
}

function resumesOften({ entries }: Journal): boolean {
  return (
    [...entries.values()].filter(({ state, dueAt }) => state === "waiting" && dueAt !== undefined).length >= TIMERS_MIN
  );
}
