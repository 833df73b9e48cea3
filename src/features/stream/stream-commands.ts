/**
 * Low-level stream commands (docs/protocol/streams.md).
 *
 * Appends use client-generated IDs, which must increase, and never trim. Arguments are validated before anything is
 * sent.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { isRejectedFor } from "../../core/engine/rejection-reason.ts";
import { type PointInTime, pointMs } from "../../core/support/due-time.ts";
import { assertKnownOptions, assertWhole, isName } from "../../core/support/option-check.ts";
import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";
import { archiveMarkKey, namedStreamKey } from "../../protocol/key-names.ts";
import { quote } from "../../protocol/quote.ts";
import { ENTRY_TAIL_MAX, entryIdOf } from "../../protocol/record-id.ts";
import { numberReply, optionalBytes } from "../command/command-reply.ts";
import type { QueuePlace } from "../command/queue-keys.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { fieldBytes, type RecordFields, recordsIn, type StreamRecord } from "./stream-record.ts";

/** Identifies a stream on an engine. */
export interface StreamPlace extends QueuePlace {
  readonly stream: string;
}

/** A record with a pre-generated ID. */
export interface RecordDraft {
  readonly id: string;
  readonly fields: RecordFields;
}

/** The result of an append. Nothing is written unless the ID is greater than the stream's newest. */
export type AppendOutcome = "appended" | "nonmonotonic";

/** An inclusive range. Bounds use server syntax: `-`, `+`, an ID, or `(` and an ID to exclude it. */
export interface ReadRange {
  readonly from?: string;
  readonly to?: string;
  /** Maximum records, oldest first. Default: no limit. */
  readonly count?: number;
}

/** What a trim keeps: the newest `maxLength` records, or those since `from`. */
export type TrimWindow = { readonly maxLength: number } | { readonly from: PointInTime };

/** Maximum records per read. A reply must fit in memory twice. */
export const READ_COUNT_MAX = 100_000;

const TRIM_TABLE = {
  owner: "trim",
  known: ["maxLength", "from"],
  foreign: { maxlen: "it is called maxLength", minid: "pass a timestamp as from", before: "it is called from" },
  example: "{ maxLength: 1000 }",
};

/** Stream commands for one engine. */
export class Streams {
  readonly #engine: Engine;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /**
   * Appends one record.
   *
   * @throws EchoMQError `invalid_stream`, `invalid_id`, `kind` and `invalid_record` before anything is sent.
   */
  async append(queue: string, stream: string, { id, fields }: RecordDraft): Promise<AppendOutcome> {
    return await this.#append(appendParts(streamKey(queue, stream), { id, fields }));
  }

  /**
   * Validates all records, then appends them in order. Returns an outcome or error for each; one failure does not stop
   * the others.
   */
  async appendMany(
    queue: string,
    stream: string,
    drafts: readonly RecordDraft[],
  ): Promise<(AppendOutcome | EchoMQError)[]> {
    const key = streamKey(queue, stream);
    const calls = drafts.map((draft) => appendParts(key, draft));
    return await Promise.all(calls.map((parts) => this.#append(parts).catch(asEchoMQError)));
  }

  /** The records of a range, in order; empty for a stream that does not exist. */
  async read(queue: string, stream: string, range: ReadRange = {}): Promise<StreamRecord[]> {
    const { from = "-", to = "+", count } = range;
    if (count !== undefined) assertWhole(count, "count", { min: 0, max: READ_COUNT_MAX });
    const key = streamKey(queue, stream);
    if (count === 0) return [];
    const limit = count === undefined ? [] : ["COUNT", String(count)];
    return recordsIn(await this.#engine.command(["XRANGE", key, from, to, ...limit]));
  }

  /**
   * Reads the records created between two timestamps, inclusive.
   *
   * @throws EchoMQError `invalid_window` for an invalid timestamp or an end before the start.
   */
  async readWindow(
    queue: string,
    stream: string,
    { from, to, count }: { readonly from: PointInTime; readonly to: PointInTime; readonly count?: number },
  ): Promise<StreamRecord[]> {
    const bounds = windowRange(from, to);
    return await this.read(queue, stream, count === undefined ? bounds : { ...bounds, count });
  }

  /** Reads the records created at or after a timestamp. */
  async readSince(queue: string, stream: string, from: PointInTime, count?: number): Promise<StreamRecord[]> {
    const bounds = { from: windowFloor(from) };
    return await this.read(queue, stream, count === undefined ? bounds : { ...bounds, count });
  }

  /** The newest record; `undefined` when there is none. */
  async newest(queue: string, stream: string): Promise<StreamRecord | undefined> {
    const [record] = recordsIn(
      await this.#engine.command(["XREVRANGE", streamKey(queue, stream), "+", "-", "COUNT", "1"]),
    );
    return record;
  }

  /** Returns the number of records. */
  async length(queue: string, stream: string): Promise<number> {
    return numberReply(await this.#engine.command(["XLEN", streamKey(queue, stream)]));
  }

  /**
   * Deletes old records and returns the count.
   *
   * @param options.approximate only deletes whole nodes (about 100 records), which is much cheaper and may delete
   *   fewer.
   * @throws EchoMQError `invalid_option` unless exactly one bound is given; `unknown_option`, `invalid_window`.
   */
  async trim(
    queue: string,
    stream: string,
    window: TrimWindow,
    { approximate = false }: { readonly approximate?: boolean } = {},
  ): Promise<number> {
    const key = streamKey(queue, stream);
    const sign = approximate ? "~" : "=";
    return numberReply(await this.#engine.command(["XTRIM", key, ...trimParts(window, sign)]));
  }

  /** Deletes the records, groups and archive marker. Returns whether any existed. */
  async remove(queue: string, stream: string): Promise<boolean> {
    const key = streamKey(queue, stream);
    return numberReply(await this.#engine.command(["UNLINK", key, archiveMarkKey(key)])) > 0;
  }

  /** Stores the ID of the newest archived record. */
  async putArchived(queue: string, stream: string, id: string): Promise<void> {
    entryIdOf(id);
    await this.#engine.command(["SET", archivedKey(queue, stream), id]);
  }

  /** The stored ID of the newest archived record, if any. */
  async getArchived(queue: string, stream: string): Promise<string | undefined> {
    return optionalBytes(await this.#engine.command(["GET", archivedKey(queue, stream)]));
  }

  /** Clears the archive marker and returns whether it existed. */
  async clearArchived(queue: string, stream: string): Promise<boolean> {
    return numberReply(await this.#engine.command(["DEL", archivedKey(queue, stream)])) === 1;
  }

  async #append(parts: readonly Bytes[]): Promise<AppendOutcome> {
    try {
      await this.#engine.command(parts);
      return "appended";
    } catch (error) {
      if (isNotAboveTop(error)) return "nonmonotonic";
      throw error;
    }
  }
}

/**
 * Builds a stream's key.
 *
 * @throws EchoMQError `invalid_queue`; `invalid_stream` unless the name is 1 to 256 bytes of UTF-8 without braces, NUL
 * or the suffix `:archived`, which is reserved for archive markers.
 */
export function streamKey(queue: string, stream: string): Bytes {
  const { base } = new QueueKeys(queue);
  if (!isName(stream) || stream === "" || stream.endsWith(":archived")) {
    const rule = "A stream name must be 1 to 256 bytes of UTF-8 without braces, NUL or the suffix :archived";
    throw new EchoMQError("invalid_stream", `${rule}, not ${quote(stream)}`, { details: { value: stream } });
  }
  return namedStreamKey(base, bytesOf(stream));
}

/**
 * Whether `XADD` rejected an ID that is not above the stream's highest. Inside a script, the server adds to the text.
 */
export function isNotAboveTop(error: unknown): boolean {
  return isRejectedFor(error, "id_not_above_top");
}

function archivedKey(queue: string, stream: string): Bytes {
  return archiveMarkKey(streamKey(queue, stream));
}

/** The lowest entry id of a timestamp. */
export function windowFloor(at: PointInTime): string {
  return `${instant(at, "from")}-0`;
}

/** The highest entry ID that can be generated at a timestamp. */
export function windowCeiling(at: PointInTime): string {
  return `${instant(at, "to")}-${ENTRY_TAIL_MAX}`;
}

function appendParts(key: Bytes, { id, fields }: RecordDraft): Bytes[] {
  const entryId = entryIdOf(id);
  return ["XADD", key, entryId, "id", id, ...fieldBytes(fields)];
}

function trimParts(window: TrimWindow, sign: "~" | "="): Bytes[] {
  assertKnownOptions(window ?? null, TRIM_TABLE);
  const { maxLength, from } = window as { readonly maxLength?: number; readonly from: PointInTime };
  if (maxLength !== undefined && from !== undefined) {
    throw new EchoMQError("invalid_option", "trim needs exactly one of maxLength and from", {
      details: { option: "from" },
    });
  }
  if (maxLength !== undefined) {
    assertWhole(maxLength, "maxLength", { min: 0, max: Number.MAX_SAFE_INTEGER });
    return ["MAXLEN", sign, String(maxLength)];
  }
  return ["MINID", sign, windowFloor(from)];
}

/** Converts to Unix milliseconds, dropping any fraction. */
function instant(at: PointInTime, name: string): number {
  const ms = Math.floor(pointMs(at));
  if (Number.isSafeInteger(ms) && ms >= 0) return ms;
  throw new EchoMQError(
    "invalid_window",
    `${name} must be a Date or Unix milliseconds, or another time with an offset, not ${quote(at)}`,
    {
      details: { value: at },
    },
  );
}

/** Returns an operational error, for a list of outcomes, and throws any other. */
export function asEchoMQError(error: unknown): EchoMQError {
  if (isEchoMQError(error)) return error;
  throw error;
}

/** Returns the range between two timestamps, inclusive. Throws `invalid_window`. */
export function windowRange(from: PointInTime, to: PointInTime): ReadRange {
  const endMs = instant(to, "to");
  if (endMs < instant(from, "from")) {
    const end = new Date(endMs).toISOString();
    throw new EchoMQError("invalid_window", `The window's end, ${end}, must not be before its start`);
  }
  return { from: windowFloor(from), to: windowCeiling(to) };
}
