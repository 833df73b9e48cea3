/**
 * The relay's PostgreSQL statements. Each commits by itself and needs no session state.
 *
 * They avoid joins, whose plans depend on statistics that are out of date whenever a backlog forms.
 */

import { type PostgresClient, rowsOf } from "./clients.ts";
import { readCommitted } from "./read-committed.ts";
import {
  BATCH_BYTES_MAX,
  BATCH_ROWS_MAX,
  backlogOf,
  batchOf,
  deferredLanesOf,
  deferredLanesQuery,
  IS_DEFERRED,
  type OutboxStore,
} from "./store.ts";

const PEEK = `SELECT count(*), (SELECT count(*) FROM echomq_outbox_batch) AS batches FROM echomq_outbox_oldest(1)`;

const OPEN = `INSERT INTO echomq_outbox_batch (slot, token, ids)
  SELECT 1, $3::uuid, array_agg(id) FROM (
    SELECT id, sum(size) OVER (ORDER BY id) - size AS start FROM echomq_outbox_oldest($1)
  ) sized WHERE start < $2 HAVING count(*) > 0
  ON CONFLICT DO NOTHING`;

/** Differs from the pending index's predicate, so that only the primary key applies. */
const IS_IN_BATCH = "id = ANY ((SELECT ids FROM batch)::bigint[]) AND error IS NULL";

/** Separate from `OPEN`, whose snapshot can include rows that another relay has finished since. */
const READ = `WITH batch AS (SELECT token, ids FROM echomq_outbox_batch WHERE slot = 1)
  SELECT NULL AS token, NULL AS ids, id, queue, options, payload FROM echomq_outbox WHERE ${IS_IN_BATCH}
  UNION ALL SELECT token, array_to_json(ids)::text, NULL, NULL, NULL, NULL FROM batch ORDER BY id NULLS FIRST`;

const FINISH = `WITH batch AS (DELETE FROM echomq_outbox_batch WHERE slot = 1 AND token = $1 RETURNING ids),
  deleted AS (DELETE FROM echomq_outbox WHERE ${IS_IN_BATCH} RETURNING 1)
  SELECT count(*) FROM deleted`;

const SET_ASIDE = `UPDATE echomq_outbox SET error = $3
  WHERE id = $2 AND EXISTS (SELECT FROM echomq_outbox_batch WHERE slot = 1 AND token = $1)`;

const RETRY = `WITH retried AS (
    UPDATE echomq_outbox SET id = DEFAULT, error = NULL
    WHERE error IS NOT NULL AND ticket IS NULL AND NOT ${IS_DEFERRED} RETURNING 1
  ) SELECT count(*) FROM retried`;

const DEFER = `UPDATE echomq_outbox SET error = $3
  WHERE id = ANY ($2::text::bigint[]) AND EXISTS (SELECT FROM echomq_outbox_batch WHERE slot = 1 AND token = $1)`;

const DEFERRED_OF = deferredLanesQuery("AND queue = $1 AND error = ANY (string_to_array($2, ' '))");
const DEFERRED_AFTER = deferredLanesQuery("", "HAVING min(id) > $1");

/** The outer condition is checked again after waiting for a relay that releases the same rows. */
const RELEASE = `UPDATE echomq_outbox SET error = NULL WHERE error = $2 AND id = ANY (ARRAY(
    SELECT id FROM echomq_outbox WHERE ${IS_DEFERRED} AND queue = $1 AND error = $2
      AND id <> ALL (coalesce((SELECT ids FROM echomq_outbox_batch WHERE slot = 1), '{}')) ORDER BY id LIMIT $3
  ))`;

const FAILED = `count(*) FILTER (WHERE NOT ${IS_DEFERRED})`;

const BACKLOG = `SELECT count(*) - ${FAILED} AS pending, ${FAILED} AS failed,
  extract(epoch FROM clock_timestamp() - min(created_at) FILTER (WHERE error IS NULL)) * 1000 AS lag FROM echomq_outbox`;

/** @param prefix from `schemaPrefix`. */
export function postgresStore(client: PostgresClient, prefix = ""): OutboxStore {
  const send = readCommitted(client);
  const query = async (text: string, ...values: unknown[]) =>
    rowsOf(await send(text.replaceAll("echomq_outbox", `${prefix}echomq_outbox`), values));
  const countOf = ([row]: unknown[]) => Number((row as { count: unknown }).count);
  return {
    pollMs: 1000,
    async nextBatch(newToken) {
      const peeked = await query(PEEK);
      const [count, isOpen] = [countOf(peeked), Number((peeked[0] as { batches: unknown }).batches) > 0];
      if (count === 0 && !isOpen) return undefined;
      if (!isOpen) await query(OPEN, BATCH_ROWS_MAX, BATCH_BYTES_MAX, await newToken());
      return batchOf(await query(READ));
    },
    finish: async (token) => countOf(await query(FINISH, token)),
    async setAside(token, rowId, error) {
      await query(SET_ASIDE, token, rowId, error.replaceAll("\0", ""));
    },
    async defer(token, rowIds, marker) {
      await query(DEFER, token, `{${rowIds.join(",")}}`, marker);
    },
    deferredOf: async (queue, markers) => deferredLanesOf(await query(DEFERRED_OF, queue, markers.join(" "))),
    deferredAfter: async (firstId) => deferredLanesOf(await query(DEFERRED_AFTER, firstId)),
    async release(queue, marker, count) {
      await query(RELEASE, queue, marker, count);
    },
    retryFailed: async () => countOf(await query(RETRY)),
    backlog: async () => backlogOf(await query(BACKLOG)),
  };
}
