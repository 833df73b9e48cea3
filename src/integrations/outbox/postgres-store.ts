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
  HELD_PREFIX,
  HELD_QUEUES,
  type HeldQueue,
  heldBatchOf,
  IS_DEFERRED,
  IS_HELD,
  IS_QUEUE_FREE,
  type OutboxStore,
} from "./store.ts";

const PEEK = `SELECT count(*), (SELECT count(*) FROM echomq_outbox_batch) AS batches FROM echomq_outbox_oldest(1)`;

const openFrom = (oldest: string) => `INSERT INTO echomq_outbox_batch (slot, token, ids)
  SELECT 1, $3::uuid, array_agg(id) FROM (
    SELECT id, sum(size) OVER (ORDER BY id) - size AS start FROM ${oldest}
  ) sized WHERE start < $2 HAVING count(*) > 0
  ON CONFLICT DO NOTHING`;

const OPEN = openFrom("echomq_outbox_oldest($1)");

/** The second branch reads past the backlog of the held queues, so it runs only if there are any. */
const OPEN_WITHOUT_HELD = openFrom(`(
    SELECT id, size FROM echomq_outbox_oldest($1) WHERE NOT EXISTS (${HELD_QUEUES})
    UNION ALL (SELECT id, octet_length(payload) FROM echomq_outbox
      WHERE EXISTS (${HELD_QUEUES}) AND num_nulls(error) <> 0 AND ${IS_QUEUE_FREE} ORDER BY id LIMIT $1)
  ) oldest`);

/** Differs from the pending index's predicate, so that only the primary key applies. */
const IS_IN_BATCH = "id = ANY ((SELECT ids FROM batch)::bigint[]) AND error IS NULL";

/** Separate from `OPEN`, whose snapshot can include rows that another relay has finished since. */
const READ = `WITH batch AS (SELECT token, ids FROM echomq_outbox_batch WHERE slot = 1)
  SELECT NULL AS token, NULL AS ids, id, queue, options, payload FROM echomq_outbox WHERE ${IS_IN_BATCH}
  UNION ALL SELECT token, array_to_json(ids)::text, NULL, NULL, NULL, NULL FROM batch ORDER BY id NULLS FIRST`;

const FINISH = `WITH batch AS (DELETE FROM echomq_outbox_batch WHERE slot = 1 AND token = $1 RETURNING ids),
  deleted AS (DELETE FROM echomq_outbox WHERE ${IS_IN_BATCH} RETURNING 1)
  SELECT count(*) FROM deleted`;

const IS_OPEN = "EXISTS (SELECT FROM echomq_outbox_batch WHERE slot = 1 AND token = $1::text::uuid)";
const HELD_TICKET = `'${HELD_PREFIX}' || $1::text`;
const IS_UNFINISHED = `(${IS_OPEN} OR ticket = ${HELD_TICKET})`;

const SET_ASIDE = `UPDATE echomq_outbox SET error = $3, ticket = NULL WHERE id = $2 AND ${IS_UNFINISHED}`;

const HOLD = `UPDATE echomq_outbox SET ticket = ${HELD_TICKET}, error = '${HELD_PREFIX}' || ($2::text::jsonb ->> id::text)
  WHERE id = ANY (ARRAY(SELECT jsonb_object_keys($2::text::jsonb)::bigint)) AND error IS NULL AND ${IS_OPEN}`;

const HELD_ROWS = `FROM echomq_outbox WHERE ticket = ${HELD_TICKET} AND queue = $2`;
const READ_HELD = `SELECT id, queue, options, payload, error ${HELD_ROWS} ORDER BY id`;
const FINISH_HELD = `WITH deleted AS (DELETE ${HELD_ROWS} RETURNING 1) SELECT count(*) FROM deleted`;

const RETRY = `WITH retried AS (
    UPDATE echomq_outbox SET id = DEFAULT, error = NULL
    WHERE error IS NOT NULL AND ticket IS NULL AND NOT ${IS_DEFERRED} RETURNING 1
  ) SELECT count(*) FROM retried`;

const DEFER = `UPDATE echomq_outbox SET error = $3, ticket = NULL
  WHERE id = ANY ($2::text::bigint[]) AND ${IS_UNFINISHED}`;

const DEFERRED_OF = deferredLanesQuery("AND queue = $1 AND error = ANY (string_to_array($2, ' '))");
const DEFERRED_AFTER = deferredLanesQuery("", "HAVING min(id) > $1");

/** The outer condition is checked again after waiting for a relay that releases the same rows. */
const RELEASE = `WITH batch AS (SELECT ids FROM echomq_outbox_batch WHERE slot = 1)
  UPDATE echomq_outbox SET error = NULL WHERE error = $2 AND id = ANY (ARRAY(
    SELECT id FROM echomq_outbox WHERE ${IS_DEFERRED} AND queue = $1 AND error = $2
      AND id <> ALL (coalesce((SELECT ids FROM batch), '{}')) ORDER BY id LIMIT $3
  )) AND ${IS_QUEUE_FREE} AND NOT EXISTS (SELECT FROM echomq_outbox WHERE queue = $1 AND ${IS_IN_BATCH})`;

const FAILED = `count(*) FILTER (WHERE NOT ${IS_DEFERRED} AND NOT ${IS_HELD})`;

const BACKLOG = `SELECT count(*) - ${FAILED} AS pending, ${FAILED} AS failed,
  extract(epoch FROM clock_timestamp() - min(created_at) FILTER (WHERE error IS NULL OR ${IS_HELD})) * 1000 AS lag
  FROM echomq_outbox`;

/** @param prefix from `schemaPrefix`. */
export function postgresStore(client: PostgresClient, prefix = ""): OutboxStore {
  const send = readCommitted(client);
  const query = async (text: string, ...values: unknown[]) =>
    rowsOf(await send(text.replaceAll("echomq_outbox", `${prefix}echomq_outbox`), values));
  const countOf = ([row]: unknown[]) => Number((row as { count: unknown }).count);
  return {
    pollMs: 1000,
    async nextBatch(newToken, mayHaveHeld = false) {
      const peeked = await query(PEEK);
      const [count, isOpen] = [countOf(peeked), Number((peeked[0] as { batches: unknown }).batches) > 0];
      if (count === 0 && !isOpen) return undefined;
      if (!isOpen)
        await query(mayHaveHeld ? OPEN_WITHOUT_HELD : OPEN, BATCH_ROWS_MAX, BATCH_BYTES_MAX, await newToken());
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
    async hold(token, positions) {
      await query(HOLD, token, positions);
    },
    heldQueues: async () => (await query(HELD_QUEUES)) as HeldQueue[],
    heldBatch: async ({ token, queue }) => heldBatchOf(token, await query(READ_HELD, token, queue)),
    finishHeld: async ({ token, queue }) => countOf(await query(FINISH_HELD, token, queue)),
    retryFailed: async () => countOf(await query(RETRY)),
    backlog: async () => backlogOf(await query(BACKLOG)),
  };
}
