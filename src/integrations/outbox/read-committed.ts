/**
 * Runs the relay's statements at READ COMMITTED, whatever the database's default. At SERIALIZABLE they would take
 * predicate locks on the outbox, which can abort the transactions that add jobs.
 */

import { isPool, type PostgresClient, type PostgresPool, rowsOf } from "./clients.ts";

type Send = (text: string, values: unknown[]) => Promise<unknown>;

/** `pg` has no default timeout. When one expires, the connection is destroyed, since it may be half-open. */
const QUERY_MS_MAX = 30_000;

/** The timeout frees the locks of a relay that vanishes before it commits. */
const BEGIN = "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL idle_in_transaction_session_timeout = '5s'";

const DEFAULT_LEVEL = "SELECT current_setting('default_transaction_isolation') AS level";

/** Returns a function that runs and commits one statement. Only a pool can change the isolation level. */
export function readCommitted(database: PostgresClient): Send {
  if (!isPool(database)) return (text, values) => database.query(text, values);
  const direct = withTimeout(database, database);
  let send: Send | undefined;
  return async (text, values) => {
    if (send === undefined) {
      const [row] = rowsOf<{ level: string }>(await direct(DEFAULT_LEVEL, []));
      send = row?.level === "read committed" ? direct : inTransaction(database);
    }
    return send(text, values);
  };
}

function withTimeout(pool: PostgresPool, client: PostgresClient): Send {
  if (pool.options.query_timeout) return (text, values) => client.query(text, values);
  // `pg` also takes a query object, which the minimal client type leaves out.
  return (text, values) => client.query({ text, query_timeout: QUERY_MS_MAX } as unknown as string, values);
}

function inTransaction(pool: PostgresPool): Send {
  return async (text, values) => {
    const client = await pool.connect();
    const send = withTimeout(pool, client);
    // A lost connection also rejects the statement. Without a listener, its event would end the process.
    const ignore = () => undefined;
    client.on("error", ignore);
    let hasFailed = true;
    try {
      await send(BEGIN, []);
      const result = await send(text, values);
      await send("COMMIT", []);
      hasFailed = false;
      return result;
    } finally {
      client.release(hasFailed);
      client.off?.("error", ignore);
    }
  };
}
