/**
 * Keeps the rows that a backlog cap has no room for in the table, while other lanes continue.
 *
 * A deferred row has a marker with its lane in `error`, so batches pass over it. Later rows of that lane are deferred
 * behind it, and all are released oldest first as room appears.
 *
 * Relays must agree on the rows that a batch defers, or one could enqueue a row that another keeps. The first to decide
 * therefore stores its decision beside the batch's receipt. It does so without a cap too, because one can be set while
 * it sends the rows.
 */

import type { Engine, Reply } from "../../core/engine/engine.ts";
import { isNodeFailure, unlessNodeDown } from "../../core/engine/node-status.ts";
import {
  BacklogRoom,
  cappedLaneOf,
  isDuplicate,
  mayHaveCaps,
  readBacklogRoom,
} from "../../features/command/backlog-room.ts";
import { bytesReply } from "../../features/command/command-reply.ts";
import { QueueKeys } from "../../features/command/queue-keys.ts";
import { isHistoryFull } from "../../features/memory/history-backlog.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import type { OutboxJob } from "./row.ts";
import { BATCH_ROWS_MAX, DEFERRED_LANES_MAX, DEFERRED_PREFIX, type DeferredLane, type OutboxStore } from "./store.ts";

/** The pauses between searches for deferred rows, when there are some and when there are none. */
const RELEASE_MS = 250;
const SEARCH_MS = 60_000;

/** Searches use at most about a tenth of the relay's time. */
const PAUSE_PER_SEARCH_MS = 10;

/** The keys in which a queue records its progress with one batch. */
export interface BatchRecord {
  readonly token: string;
  readonly receiptKey: Bytes;
  readonly decisionKey: Bytes;
  /** Shared by all batches. It exists if one has deferred rows within `keepMs`. */
  readonly deferredKey: Bytes;
  readonly keepMs: number;
}

const markerOf = (lane: Bytes): string => DEFERRED_PREFIX + encodeURIComponent(lane);
const laneOf = (marker: string): Bytes => decodeURIComponent(marker.slice(DEFERRED_PREFIX.length));

export class DeferredRows {
  /** Whether the table had deferred rows when this relay last looked. */
  mayExist = false;
  readonly #engine: Engine;
  readonly #store: OutboxStore;
  #searchAt = 0;
  /** The row after which the next search continues, so that every lane gets its turn. */
  #afterId = 0;

  constructor(engine: Engine, store: OutboxStore) {
    this.#engine = engine;
    this.#store = store;
  }

  /** Defers the jobs of one queue that must wait, and returns the others. */
  async defer(record: BatchRecord, queue: string, jobs: readonly OutboxJob[]): Promise<readonly OutboxJob[]> {
    const keys = new QueueKeys(queue);
    const [isCapped, isFull, deferredMark, stored] = await Promise.all([
      mayHaveCaps(this.#engine, keys),
      isHistoryFull(this.#engine, keys),
      this.#engine.command(["GET", record.deferredKey]),
      this.#engine.command(["GET", record.decisionKey]),
    ]);
    // Deferred rows outlast their cap until a search releases them, and new rows must not overtake them meanwhile.
    const mayWait = isCapped || isFull || deferredMark !== null;
    const decision = stored ?? (await this.#agree(record, mayWait ? await this.#choose(record, keys, jobs) : []));
    const ids = new Set(JSON.parse(bytesReply(decision)) as number[]);
    const deferred = jobs.filter(({ rowId }) => ids.has(rowId));
    if (deferred.length === 0) return jobs;
    await this.#engine.command(["SET", record.deferredKey, "1", "PX", String(record.keepMs)]);
    for (const [marker, ofLane] of Map.groupBy(deferred, (job) => markerOf(cappedLaneOf(job)))) {
      await this.#store.defer(
        record.token,
        ofLane.map(({ rowId }) => rowId),
        marker,
      );
    }
    this.mayExist = true;
    this.#searchAt = Math.min(this.#searchAt, this.#engine.ports.clock.now() + RELEASE_MS);
    return jobs.filter(({ rowId }) => !ids.has(rowId));
  }

  /** Returns the IDs of the rows to defer as JSON: this relay's choice, unless another was first. */
  async #agree({ decisionKey, keepMs }: BatchRecord, rowIds: readonly number[]): Promise<Reply> {
    const choice = JSON.stringify(rowIds);
    const isFirst = (await this.#engine.command(["SET", decisionKey, choice, "NX", "PX", String(keepMs)])) !== null;
    return isFirst ? choice : await this.#engine.command(["GET", decisionKey]);
  }

  /** Returns the IDs of the rows that have no room, or that follow deferred rows of their lane. */
  async #choose(record: BatchRecord, keys: QueueKeys, jobs: readonly OutboxJob[]): Promise<number[]> {
    const engine = this.#engine;
    // Without a cap, earlier releases enqueue rows and store no decision. Those must not be kept too.
    const position = Number(await engine.command(["GET", record.receiptKey]));
    const unsent = jobs.filter(({ rowId }) => rowId > position);
    const lanes = new Set(unsent.map(cappedLaneOf));
    const [room, duplicates, waiting] = await Promise.all([
      readRoom(engine, keys, lanes),
      Promise.all(unsent.map((job) => isDuplicate(engine, keys, job))),
      this.#store.deferredOf(keys.queue, [...lanes].map(markerOf)),
    ]);
    const firstIds = new Map(waiting.map(({ marker, firstId }) => [laneOf(marker), firstId]));
    const mustWait = (job: OutboxJob, at: number): boolean => {
      const lane = cappedLaneOf(job);
      return !duplicates[at] && (job.rowId > (firstIds.get(lane) ?? Infinity) || room.take(lane, 1) === 0);
    };
    return unsent.filter(mustWait).map(({ rowId }) => rowId);
  }

  /** Makes as many deferred rows pending as there is room for, if a search is due. */
  async release(): Promise<void> {
    const { clock } = this.#engine.ports;
    const startedAt = clock.now();
    if (startedAt < this.#searchAt && this.#searchAt - startedAt <= SEARCH_MS) return;
    const lanes = await this.#store.deferredAfter(this.#afterId);
    const searchMs = clock.now() - startedAt;
    let released = 0;
    for (const [queue, ofQueue] of Map.groupBy(lanes, (lane) => lane.queue))
      released += await this.#releaseIn(queue, ofQueue);
    this.mayExist = lanes.length > 0 || this.#afterId !== 0;
    const pauseMs = !this.mayExist ? SEARCH_MS : released < BATCH_ROWS_MAX ? RELEASE_MS : 0;
    this.#afterId = lanes.length < DEFERRED_LANES_MAX ? 0 : (lanes.at(-1)?.firstId ?? 0);
    this.#searchAt = clock.now() + Math.min(SEARCH_MS, Math.max(pauseMs, searchMs * PAUSE_PER_SEARCH_MS));
  }

  async #releaseIn(queue: string, lanes: readonly DeferredLane[]): Promise<number> {
    const engine = this.#engine;
    const keys = new QueueKeys(queue);
    const names = lanes.map(({ marker }) => laneOf(marker));
    const room = await unlessNodeDown(engine, keys.base, () => readRoom(engine, keys, names)).catch(
      (error: unknown) => {
        if (!isNodeFailure(engine, error)) throw error;
      },
    );
    // The next search tries an unreachable cluster primary again.
    if (room === undefined) return 0;
    let released = 0;
    for (const { marker, rows } of lanes) {
      const count = room.take(laneOf(marker), Math.min(rows, BATCH_ROWS_MAX));
      if (count > 0) await this.#store.release(queue, marker, count);
      released += count;
    }
    return released;
  }
}

/** A queue whose history is full has no room, whatever its caps. */
async function readRoom(engine: Engine, keys: QueueKeys, lanes: Iterable<Bytes>): Promise<BacklogRoom> {
  const [room, isFull] = await Promise.all([readBacklogRoom(engine, keys, lanes), isHistoryFull(engine, keys)]);
  return isFull ? new BacklogRoom(0, new Map()) : room;
}
