/** The relay's SQLite statements. */

import type { Clock } from "../../core/engine/ports.ts";
import { sleep } from "../../core/support/sleep.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { isInSqliteTransaction, type SqliteClient } from "./clients.ts";
import {
  BATCH_BYTES_MAX,
  BATCH_ROWS_MAX,
  backlogOf,
  batchOf,
  deferredLanesOf,
  deferredLanesQuery,
  HELD_PREFIX,
  HELD_QUEUES,
  type HeldQueue,
  heldBatchOf,
  IS_DEFERRED,
  IS_HELD,
  IS_QUEUE_FREE,
  type OutboxStore,
} from "./store.ts";

const PEEK = `SELECT count(*) AS count, (SELECT count(*) FROM echomq_outbox_batch) AS batches
  FROM (SELECT 1 FROM echomq_outbox WHERE error IS NULL LIMIT 1)`;

const OPEN = `INSERT OR IGNORE INTO echomq_outbox_batch (slot, token, ids)
  SELECT 1, ?, ids FROM (SELECT json_group_array(id) AS ids FROM (
    SELECT id, sum(size) OVER (ORDER BY id) - size AS start FROM (
      SELECT id, length(payload) AS size FROM echomq_outbox WHERE error IS NULL AND ${IS_QUEUE_FREE} ORDER BY id LIMIT ?
    )
  ) WHERE start < ?) WHERE ids <> '[]'`;

const READ = `SELECT NULL AS token, NULL AS ids, id, queue, options, payload FROM echomq_outbox
  WHERE id IN (SELECT value FROM echomq_outbox_batch, json_each(ids)) AND error IS NULL
  UNION ALL SELECT token, ids, NULL, NULL, NULL, NULL FROM echomq_outbox_batch ORDER BY id`;

const DELETE_ROWS = `DELETE FROM echomq_outbox
  WHERE id IN (SELECT value FROM echomq_outbox_batch, json_each(ids) WHERE token = ?) AND error IS NULL`;

const DELETE_BATCH = "DELETE FROM echomq_outbox_batch WHERE token = ?";

const IS_OPEN = "EXISTS (SELECT 1 FROM echomq_outbox_batch WHERE token = ?)";
const HELD_TICKET = `'${HELD_PREFIX}' || ?`;

/** Takes the token twice. */
const IS_UNFINISHED = `(${IS_OPEN} OR ticket = ${HELD_TICKET})`;

const SET_ASIDE = `UPDATE echomq_outbox SET error = ?, ticket = NULL WHERE id = ? AND ${IS_UNFINISHED}`;

const HOLD = `UPDATE echomq_outbox SET ticket = ${HELD_TICKET}, error = '${HELD_PREFIX}' || held.value
  FROM json_each(?) held WHERE echomq_outbox.id = CAST(held.key AS INTEGER) AND error IS NULL AND ${IS_OPEN}`;

const HELD_ROWS = `FROM echomq_outbox WHERE error IS NOT NULL AND ticket = ${HELD_TICKET} AND queue = ?`;
const READ_HELD = `SELECT id, queue, options, payload, error ${HELD_ROWS} ORDER BY id`;
const FINISH_HELD = `DELETE ${HELD_ROWS}`;

const IS_OUTSIDE_BATCH = "id NOT IN (SELECT value FROM echomq_outbox_batch, json_each(ids))";

const RETRY = `UPDATE echomq_outbox SET error = NULL
  WHERE error IS NOT NULL AND ticket IS NULL AND NOT ${IS_DEFERRED} AND ${IS_OUTSIDE_BATCH}`;

const DEFER = `UPDATE echomq_outbox SET error = ?, ticket = NULL
  WHERE id IN (SELECT value FROM json_each(?)) AND ${IS_UNFINISHED}`;

const DEFERRED_OF = deferredLanesQuery("AND queue = ? AND error IN (SELECT value FROM json_each(?))");
const DEFERRED_AFTER = deferredLanesQuery("", "HAVING min(id) > ?");

const RELEASE = `UPDATE echomq_outbox SET error = NULL WHERE id IN (
    SELECT id FROM echomq_outbox WHERE ${IS_DEFERRED} AND queue = ? AND error = ? AND ${IS_OUTSIDE_BATCH}
    ORDER BY id LIMIT ?
  ) AND ${IS_QUEUE_FREE} AND queue NOT IN (
    SELECT queue FROM echomq_outbox WHERE id IN (SELECT value FROM echomq_outbox_batch, json_each(ids))
      AND error IS NULL
  )`;

const DELAYED_COUNT = `((SELECT count(*) FROM echomq_outbox WHERE ${IS_DEFERRED})
  + (SELECT count(*) FROM echomq_outbox WHERE ${IS_HELD}))`;

const BACKLOG = `SELECT (SELECT count(*) FROM echomq_outbox WHERE error IS NULL) + ${DELAYED_COUNT} AS pending,
  (SELECT count(*) FROM echomq_outbox WHERE error IS NOT NULL) - ${DELAYED_COUNT} AS failed,
  (SELECT (julianday('now') - julianday(min(created_at))) * 86400000 FROM (
    SELECT * FROM (SELECT created_at FROM echomq_outbox WHERE error IS NULL ORDER BY id LIMIT 1)
    UNION ALL SELECT created_at FROM echomq_outbox WHERE ${IS_HELD}
  )) AS lag`;

const SQLITE_BUSY = 5;
const BUSY_RETRY_MS = 5;
const BUSY_MS_MAX = 5000;

/** better-sqlite3 reports the name of a result code, and `node:sqlite` its number. */
function isBusy(error: unknown): boolean {
  const { code, errcode } = error as { code?: unknown; errcode?: unknown };
  return String(code).startsWith("SQLITE_BUSY") || (Number(errcode) & 0xff) === SQLITE_BUSY;
}

export function sqliteStore(database: SqliteClient, clock: Pick<Clock, "after">): OutboxStore {
  const run = (text: string, ...values: unknown[]) => Number(database.prepare(text).run(...values).changes);

  function all(text: string, ...values: unknown[]): unknown[] {
    const statement = database.prepare(text);
    // The application may have opened a database of `node:sqlite` with `returnArrays`.
    if ("setReturnArrays" in statement) statement.setReturnArrays?.(false);
    return statement.all(...values);
  }

  /** SQLite waits for a lock by blocking the event loop, which the lock's holder may need in order to commit. */
  function withShortLockWait<Result>(work: () => Result): Result {
    const [{ timeout }] = all("PRAGMA busy_timeout") as [{ timeout: number | bigint }];
    // Pragmas take no parameters.
    all(`PRAGMA busy_timeout = ${BUSY_RETRY_MS}`);
    try {
      return work();
    } finally {
      all(`PRAGMA busy_timeout = ${Number(timeout)}`);
    }
  }

  /** On a connection shared with the application, a statement would see uncommitted rows and could be rolled back. */
  async function betweenTransactions<Result>(work: () => Result): Promise<Result> {
    for (let waited = 0; waited < BUSY_MS_MAX; waited += BUSY_RETRY_MS) {
      try {
        if (!isInSqliteTransaction(database)) return withShortLockWait(work);
      } catch (error) {
        if (!isBusy(error)) throw error;
      }
      await sleep(clock, BUSY_RETRY_MS);
    }
    throw new EchoMQError(
      "timeout",
      `A SQLite transaction was open for over ${BUSY_MS_MAX} ms: commit it or roll it back`,
    );
  }

  return {
    pollMs: 50,
    async nextBatch(newToken) {
      // An idle relay does not take the write lock.
      const [peeked] = (await betweenTransactions(() => all(PEEK))) as [{ count: unknown; batches: unknown }];
      const [count, isOpen] = [Number(peeked.count), Number(peeked.batches) > 0];
      if (count === 0 && !isOpen) return undefined;
      const token = isOpen ? undefined : await newToken();
      return await betweenTransactions(() => {
        if (token !== undefined) run(OPEN, token, BATCH_ROWS_MAX, BATCH_BYTES_MAX);
        return batchOf(all(READ));
      });
    },
    async finish(token) {
      // A crash between these leaves an empty batch, which the next relay finishes.
      const count = await betweenTransactions(() => run(DELETE_ROWS, token));
      await betweenTransactions(() => run(DELETE_BATCH, token));
      return count;
    },
    setAside: (token, rowId, error) => betweenTransactions(() => void run(SET_ASIDE, error, rowId, token, token)),
    defer: (token, rowIds, marker) =>
      betweenTransactions(() => void run(DEFER, marker, JSON.stringify(rowIds), token, token)),
    deferredOf: (queue, markers) =>
      betweenTransactions(() => deferredLanesOf(all(DEFERRED_OF, queue, JSON.stringify(markers)))),
    deferredAfter: (firstId) => betweenTransactions(() => deferredLanesOf(all(DEFERRED_AFTER, firstId))),
    release: (queue, marker, count) => betweenTransactions(() => void run(RELEASE, queue, marker, count)),
    hold: (token, positions) => betweenTransactions(() => void run(HOLD, token, positions, token)),
    heldQueues: () => betweenTransactions(() => all(HELD_QUEUES) as HeldQueue[]),
    heldBatch: ({ token, queue }) => betweenTransactions(() => heldBatchOf(token, all(READ_HELD, token, queue))),
    finishHeld: ({ token, queue }) => betweenTransactions(() => run(FINISH_HELD, token, queue)),
    retryFailed: () => betweenTransactions(() => run(RETRY)),
    backlog: () => betweenTransactions(() => backlogOf(all(BACKLOG))),
  };
}
