/**
 * What a relay needs from a database.
 *
 * At most one batch is open, and its rows are fixed before any is sent. Every relay works on that batch, so there is no
 * lock or lease for a dead relay to hold. A batch takes the oldest visible rows, which includes any that committed
 * late.
 */

import type { OutboxRow } from "./row.ts";

export const BATCH_ROWS_MAX = 1000;

/** A batch ends with the row that reaches this many payload bytes. */
export const BATCH_BYTES_MAX = 8 * 2 ** 20;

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
  /** Committed rows waiting to be relayed. */
  readonly pending: number;
  /** Rows that were set aside with an error. */
  readonly failed: number;
  /** Age of the oldest pending row by the database's clock; 0 if there is none. */
  readonly lagMs: number;
}

export interface OutboxStore {
  /** The default polling interval. */
  readonly pollMs: number;
  /** Returns the open batch, opening one if needed. `newToken` is called only if rows are waiting. */
  nextBatch(newToken: () => Promise<string>): Promise<Batch | undefined>;
  /** Deletes the batch and its enqueued rows, if it is still open. Returns the number of rows deleted. */
  finish(token: string): Promise<number>;
  /** Records a row's error, if the batch is still open. */
  setAside(token: string, rowId: number, error: string): Promise<void>;
  /** Makes failed rows pending again, never as part of the open batch. Returns the count. */
  retryFailed(): Promise<number>;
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

/** Drivers return counts as numbers, strings or bigints. */
export function backlogOf([row]: readonly unknown[]): Backlog {
  const { pending, failed, lag } = row as Record<string, unknown>;
  return { pending: Number(pending), failed: Number(failed), lagMs: Math.max(0, Math.round(Number(lag))) };
}
