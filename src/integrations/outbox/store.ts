/**
 * What a relay needs from a database.
 *
 * At most one batch is open, and its rows are fixed before any is sent. Every relay works on that batch, so there is no
 * lock or lease for a dead relay to hold. A batch takes the oldest visible rows, which includes any that committed
 * late.
 */

import type { OutboxRow } from "./row.ts";

/** The most rows in a batch. All relays share one batch at a time, so more relays add no throughput. */
export const BATCH_ROWS_MAX = 1000;

/** A batch ends with the row that reaches this many payload bytes. */
export const BATCH_BYTES_MAX = 8 * 2 ** 20;

/** Starts the `error` of a row that waits for room under a backlog cap (deferred-rows.ts). */
export const DEFERRED_PREFIX = "backlog_full:";

/** Selects such rows. It is also the predicate of their index. */
export const IS_DEFERRED = `substr(error, 1, ${DEFERRED_PREFIX.length}) = '${DEFERRED_PREFIX}'`;

/** Maximum lanes returned by {@link OutboxStore.deferredAfter}. */
export const DEFERRED_LANES_MAX = 1000;

/** Starts the `ticket` and the `error` of a held row (held-rows.ts). */
export const HELD_PREFIX = "held:";

/** Selects such rows. The first two conditions let each database use its index on `ticket`. */
export const IS_HELD = `(error IS NOT NULL AND ticket IS NOT NULL AND ticket LIKE '${HELD_PREFIX}%')`;

export const HELD_QUEUES = `SELECT DISTINCT queue, substr(ticket, ${HELD_PREFIX.length + 1}) AS token
  FROM echomq_outbox WHERE ${IS_HELD}`;

/** Selects the rows of queues without held rows. */
export const IS_QUEUE_FREE = `queue NOT IN (SELECT queue FROM echomq_outbox WHERE ${IS_HELD})`;

/** A queue with held rows, and the token of their batch. */
export interface HeldQueue {
  readonly queue: string;
  readonly token: string;
}

/** The deferred rows of one lane. */
export interface DeferredLane {
  readonly queue: string;
  /** Their `error`. */
  readonly marker: string;
  readonly firstId: number;
  readonly rows: number;
}

export interface Batch {
  /** A unique name, which identifies the batch's receipts and holds its job IDs (batch-ids.ts). */
  readonly token: string;
  /** In ID order, without rows that were set aside. */
  readonly rows: readonly OutboxRow[];
  /** The IDs of all the rows that it was opened with, in order. */
  readonly rowIds: readonly number[];
}

/** The state of the outbox table. */
export interface Backlog {
  /** Committed rows waiting to be relayed, including those that a backlog cap or a failed cluster primary delays. */
  readonly pending: number;
  /** Rows that were set aside with an error. */
  readonly failed: number;
  /** Age of the oldest pending row by the database's clock; 0 if there is none. */
  readonly lagMs: number;
}

export interface OutboxStore {
  /** The default polling interval. */
  readonly pollMs: number;
  /**
   * Returns the open batch, opening one if needed. `newToken` is called only if rows are waiting. With `mayHaveHeld`, a
   * new batch leaves out the queues that have held rows.
   */
  nextBatch(newToken: () => Promise<string>, mayHaveHeld?: boolean): Promise<Batch | undefined>;
  /** Deletes the batch and its enqueued rows, if it is still open. Returns the number of rows deleted. */
  finish(token: string): Promise<number>;
  /** Records a row's error, if the batch is still open or the row is held for it. */
  setAside(token: string, rowId: number, error: string): Promise<void>;
  /** Makes failed rows pending again, never as part of the open batch. Returns the count. */
  retryFailed(): Promise<number>;
  /** Sets rows aside with a marker until they are released, on the same condition. */
  defer(token: string, rowIds: readonly number[], marker: string): Promise<void>;
  /** Returns the lanes among `markers` that have deferred rows. */
  deferredOf(queue: string, markers: readonly string[]): Promise<DeferredLane[]>;
  /** Returns the next lanes with deferred rows, in the order of their first rows. */
  deferredAfter(firstId: number): Promise<DeferredLane[]>;
  /**
   * Makes a lane's oldest deferred rows pending again, never as part of the open batch. Does nothing while the queue
   * has rows that are held or in the open batch, because those would no longer be deferred behind them.
   */
  release(queue: string, marker: string, count: number): Promise<void>;
  /** Holds rows, if the batch is still open. `positions` is a JSON object with the position of each row by its ID. */
  hold(token: string, positions: string): Promise<void>;
  heldQueues(): Promise<HeldQueue[]>;
  /** Returns the held rows of a queue as the rest of their batch. */
  heldBatch(held: HeldQueue): Promise<Batch>;
  /** Deletes them once they are enqueued, and returns their number. */
  finishHeld(held: HeldQueue): Promise<number>;
  backlog(): Promise<Backlog>;
}

/** The first row has the batch's token, and its row IDs as JSON. A row without an ID holds no job. */
type BatchRow = { readonly token: string; readonly ids: string } & (OutboxRow | { readonly id: null });

export function batchOf(result: readonly unknown[]): Batch | undefined {
  const rows = result as readonly BatchRow[];
  if (rows[0] === undefined) return undefined;
  const rowIds = (JSON.parse(rows[0].ids) as number[]).sort((a, b) => a - b);
  return { token: rows[0].token, rowIds, rows: rows.filter((row) => row.id !== null) };
}

/** The positions of rows that are not held are filled with 0, which is no row's ID. */
export function heldBatchOf(token: string, result: readonly unknown[]): Batch {
  const rows = result as readonly (OutboxRow & { readonly error: string })[];
  const ids = new Map(rows.map(({ id, error }) => [Number(error.slice(HELD_PREFIX.length)), Number(id)]));
  return { token, rows, rowIds: Array.from({ length: BATCH_ROWS_MAX }, (_, position) => ids.get(position) ?? 0) };
}

/** Drivers return counts as numbers, strings or bigints. */
export function backlogOf([row]: readonly unknown[]): Backlog {
  const { pending, failed, lag } = row as Record<string, unknown>;
  return { pending: Number(pending), failed: Number(failed), lagMs: Math.max(0, Math.round(Number(lag))) };
}

/** Groups the deferred rows by lane. `narrowing` is a further condition, and `having` follows the grouping. */
export function deferredLanesQuery(narrowing: string, having = ""): string {
  return `SELECT queue, error, min(id) AS first_id, count(*) AS count FROM echomq_outbox
    WHERE ${IS_DEFERRED} ${narrowing} GROUP BY queue, error ${having} ORDER BY min(id) LIMIT ${DEFERRED_LANES_MAX}`;
}

export function deferredLanesOf(result: readonly unknown[]): DeferredLane[] {
  const rows = result as readonly { queue: string; error: string; first_id: unknown; count: unknown }[];
  return rows.map((row) => ({
    queue: row.queue,
    marker: row.error,
    firstId: Number(row.first_id),
    rows: Number(row.count),
  }));
}
