/**
 * Follows a stream: pages through existing records, then blocks on the server for new ones.
 *
 * Invariant: each record is yielded once, in order, unless it is trimmed before it is read. At most one page is
 * buffered, with no read-ahead.
 */

import { type PointInTime, pointMs } from "../../core/support/due-time.ts";
import { assertKnownOptions, assertWhole, invalidOption } from "../../core/support/option-check.ts";
import { within } from "../../core/support/with-deadline.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { entryIdOf } from "../../protocol/record-id.ts";
import { type StreamPlace, Streams, streamKey, windowFloor } from "./stream-commands.ts";
import { RETRY_MS_MAX, RETRY_MS_MIN } from "./stream-parts.ts";
import type { StreamRecord } from "./stream-record.ts";

/** The subset of `AbortSignal` needed to stop a tail. */
export interface TailSignal {
  readonly aborted: boolean;
  addEventListener(type: "abort", listener: () => void): void;
  removeEventListener(type: "abort", listener: () => void): void;
}

/** Options of `tail`. */
export interface TailOptions {
  /** Where to start: `now` (default), `start` (the oldest record), a timestamp, or after a record ID. */
  readonly from?: "now" | "start" | PointInTime | { readonly after: string };
  /** Records per page, 1 to 1000. Default 100. */
  readonly page?: number;
  /** Ends the tail, without an error. */
  readonly signal?: TailSignal;
}

const PAGE_DEFAULT = 100;
const PAGE_MAX = 1000;

/** Fallback polling interval, in case no blocking connection is available. */
const POLL_MS = 5000;

/** Follows a stream. While it runs, its stop function is registered in `closers`. */
export function tailStream(
  place: StreamPlace,
  options: TailOptions,
  closers: Set<() => void>,
): AsyncGenerator<StreamRecord, void, undefined> {
  assertKnownOptions(options, { owner: "tail", known: ["from", "page", "signal"] });
  const { from = "now", page = PAGE_DEFAULT, signal } = options;
  assertWhole(page, "page", { min: 1, max: PAGE_MAX });
  return new Tail(place, page).follow(startOf(from), signal, closers);
}

/** Where the next read starts: a range bound, and the entry ID that precedes it. */
interface Position {
  readonly bound: string;
  readonly above: string;
}

function positionAfter(entryId: string): Position {
  return { bound: `(${entryId}`, above: entryId };
}

function startOf(from: NonNullable<TailOptions["from"]>): Position | "now" {
  if (from === "now") return "now";
  if (from === "start") return { bound: "-", above: "0-0" };
  if (typeof from === "number" || from instanceof Date || !Number.isNaN(pointMs(from))) {
    const bound = windowFloor(from as PointInTime);
    const ms = Number(bound.split("-")[0]);
    return { bound, above: ms === 0 ? "0-0" : `${ms - 1}-${Number.MAX_SAFE_INTEGER}` };
  }
  if (typeof from === "object" && from !== null && "after" in from && typeof from.after === "string") {
    return positionAfter(/^\d+-\d+$/.test(from.after) ? from.after : entryIdOf(from.after));
  }
  throw invalidOption("from", '"now", "start", a timestamp or { after: id }', from);
}

class Tail {
  readonly #place: StreamPlace;
  readonly #page: number;
  #isOver = false;
  /** Interrupts the current wait. */
  #wake: (() => void) | undefined;

  constructor(place: StreamPlace, page: number) {
    this.#place = place;
    this.#page = page;
  }

  async *follow(
    start: Position | "now",
    signal: TailSignal | undefined,
    closers: Set<() => void>,
  ): AsyncGenerator<StreamRecord, void, undefined> {
    if (signal?.aborted === true) return;
    const { engine, queue, stream } = this.#place;
    const streams = new Streams(engine);
    const wake = (): void => this.#wake?.();
    const entries = engine.listenForEntries(streamKey(queue, stream), { onEntry: wake, onLost: wake });
    const end = (): void => {
      this.#isOver = true;
      wake();
    };
    closers.add(end);
    signal?.addEventListener("abort", end);
    try {
      const newest = start === "now" ? await this.#requested(() => streams.newest(queue, stream)) : undefined;
      let position = start === "now" ? positionAfter(newest?.entryId ?? "0-0") : start;
      while (!this.#isOver) {
        const range = { from: position.bound, count: this.#page };
        const records = (await this.#requested(() => streams.read(queue, stream, range))) ?? [];
        for (const record of records) {
          if (this.#isOver) return;
          position = positionAfter(record.entryId);
          yield record;
        }
        if (records.length > 0) continue;
        await this.#pause(POLL_MS, () => entries.arm(position.above));
        entries.disarm();
      }
    } finally {
      closers.delete(end);
      signal?.removeEventListener("abort", end);
      await entries.close();
    }
  }

  /** Retries until success or shutdown. Throws only permanent errors. */
  async #requested<T>(question: () => Promise<T>): Promise<T | undefined> {
    for (let retryMs = RETRY_MS_MIN; !this.#isOver; retryMs = Math.min(retryMs * 2, RETRY_MS_MAX)) {
      try {
        return await question();
      } catch (error) {
        if (this.#isOver) return undefined;
        if (!isEchoMQError(error) || !error.retryable) throw error;
        await this.#pause(retryMs);
      }
    }
    return undefined;
  }

  async #pause(ms: number, begin?: () => void): Promise<void> {
    if (this.#isOver) return;
    const { promise: woken, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    begin?.();
    await within(this.#place.engine.ports.clock, woken, ms);
  }
}
