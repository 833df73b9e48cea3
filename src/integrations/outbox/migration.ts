/**
 * The outbox tables. `echomq_outbox` holds jobs and never reuses an ID. `echomq_outbox_batch` holds at most one row:
 * the batch being relayed. `ticket` identifies a row whose job is still being encoded (row-inserter.ts).
 */

import { assertBoolean, assertKnownOptions } from "../../core/support/option-check.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { assertNoSchema, type DatabaseSchemaOption, schemaPrefix } from "./database-schema.ts";
import { IS_DEFERRED } from "./store.ts";

const LOCK = "SELECT pg_advisory_xact_lock(hashtext('echomq_outbox_migration'));\n";

/**
 * An outbox is usually analyzed while it is nearly empty, and plans that expect no pending rows read the whole backlog
 * for every batch. So `echomq_outbox_oldest` may not sort, and only it matches the predicate of the pending index.
 */
const tables = (prefix: string) => `CREATE TABLE IF NOT EXISTS ${prefix}echomq_outbox (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  queue text NOT NULL,
  options text NOT NULL,
  payload bytea NOT NULL,
  created_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  error text,
  ticket text
);
CREATE INDEX IF NOT EXISTS echomq_outbox_pending ON ${prefix}echomq_outbox (id) WHERE num_nulls(error) <> 0;
CREATE INDEX IF NOT EXISTS echomq_outbox_ticket ON ${prefix}echomq_outbox (ticket) WHERE ticket IS NOT NULL;
CREATE INDEX IF NOT EXISTS echomq_outbox_deferred ON ${prefix}echomq_outbox (queue, error, id) WHERE ${IS_DEFERRED};
CREATE TABLE IF NOT EXISTS ${prefix}echomq_outbox_batch (
  slot integer PRIMARY KEY CHECK (slot = 1),
  token uuid NOT NULL DEFAULT gen_random_uuid(),
  ids bigint[] NOT NULL
);
CREATE OR REPLACE FUNCTION ${prefix}echomq_outbox_oldest(integer) RETURNS TABLE (id bigint, size integer)
  LANGUAGE sql STABLE SET enable_sort = off
  AS $$ SELECT id, octet_length(payload) FROM ${prefix}echomq_outbox
    WHERE num_nulls(error) <> 0 ORDER BY id LIMIT $1 $$;
`;

/**
 * Depends on both tables, so that `DROP TABLE` fails without `CASCADE`. drizzle-kit 1.0 drops every table that it does
 * not know, in any schema, but neither sees functions nor cascades.
 */
const dropGuard = (prefix: string) => `CREATE OR REPLACE FUNCTION
  ${prefix}echomq_outbox_drop_guard(${prefix}echomq_outbox, ${prefix}echomq_outbox_batch)
  RETURNS void LANGUAGE sql AS '';
`;

/** A transaction that ran `NOTIFY` holds a server-wide lock while it commits, so such commits cannot share a flush. */
const trigger = (
  prefix: string,
) => `CREATE OR REPLACE FUNCTION ${prefix}echomq_outbox_notify() RETURNS trigger LANGUAGE plpgsql
  AS $$ BEGIN NOTIFY echomq_outbox; RETURN NULL; END $$;
CREATE OR REPLACE TRIGGER echomq_outbox_notify AFTER INSERT OR UPDATE ON ${prefix}echomq_outbox
  FOR EACH STATEMENT EXECUTE FUNCTION ${prefix}echomq_outbox_notify();
`;

const noTrigger = (prefix: string) => `DROP TRIGGER IF EXISTS echomq_outbox_notify ON ${prefix}echomq_outbox;\n`;

/** The payload comes last, because SQLite reads through it to reach any later column. */
const SQLITE = `CREATE TABLE IF NOT EXISTS echomq_outbox (
  id INTEGER PRIMARY KEY AUTOINCREMENT,
  queue TEXT NOT NULL,
  created_at TEXT NOT NULL DEFAULT (strftime('%Y-%m-%d %H:%M:%f', 'now')),
  error TEXT,
  ticket TEXT,
  options TEXT NOT NULL,
  payload BLOB NOT NULL
);
CREATE INDEX IF NOT EXISTS echomq_outbox_pending ON echomq_outbox (id) WHERE error IS NULL;
CREATE INDEX IF NOT EXISTS echomq_outbox_failed ON echomq_outbox (ticket) WHERE error IS NOT NULL;
CREATE INDEX IF NOT EXISTS echomq_outbox_deferred ON echomq_outbox (queue, error, id) WHERE ${IS_DEFERRED};
CREATE TABLE IF NOT EXISTS echomq_outbox_batch (
  slot INTEGER PRIMARY KEY CHECK (slot = 1),
  token TEXT NOT NULL DEFAULT (hex(randomblob(16))),
  ids TEXT NOT NULL
);
`;

/**
 * Returns the SQL that creates the outbox tables. It is safe to run again, and concurrently if it runs as one query or
 * transaction.
 *
 * @param options `notify: false` omits or drops the PostgreSQL trigger that wakes relays but serializes commits.
 */
export function outboxMigration(
  dialect: "postgres" | "postgresql" | "sqlite",
  options: { readonly notify?: boolean } & DatabaseSchemaOption = {},
): string {
  assertKnownOptions(options, {
    owner: "outboxMigration",
    known: ["notify", "databaseSchema"],
    foreign: { schema: "use databaseSchema" },
  });
  const { notify = true } = options;
  assertBoolean(notify, "notify");
  const prefix = schemaPrefix(options.databaseSchema);
  if (dialect === "postgres" || dialect === "postgresql") {
    const schema = prefix === "" ? "" : `CREATE SCHEMA IF NOT EXISTS "${options.databaseSchema}";\n`;
    // In the application's schema, the guard would break tools that reset it table by table.
    const guard = prefix === "" || options.databaseSchema === "public" ? "" : dropGuard(prefix);
    return LOCK + schema + tables(prefix) + guard + (notify ? trigger : noTrigger)(prefix);
  }
  if (dialect !== "sqlite")
    throw new EchoMQError("invalid_option", `The dialect must be "postgres" or "sqlite", not ${quote(dialect)}`);
  assertNoSchema(prefix);
  return SQLITE;
}
