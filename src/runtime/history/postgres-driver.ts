/**
 * Runs transactions on PostgreSQL. Every setting lasts for one transaction, so a user's pool or PgBouncer gets its
 * connection back unchanged.
 */

import type { Results } from "../../features/history/sql.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { type Call, type Driver, DriverError } from "./driver.ts";
import { requirePg } from "./require-pg.cjs";

/** What EchoMQ uses of a `pg.Pool`. */
export interface PostgresPool {
  readonly totalCount: number;
  connect(): Promise<{
    query(text: string, values?: unknown[]): Promise<{ readonly rows: Record<string, unknown>[] }>;
    on(event: "error", listener: () => void): unknown;
    off(event: "error", listener: () => void): unknown;
    release(destroys?: boolean): void;
  }>;
}

interface Pg {
  readonly Pool: new (
    options: object,
  ) => PostgresPool & { on(event: "error", listener: () => void): void; end(): Promise<void> };
}

/** One connection for an archiver, and some for reads. Connecting gives up just before a read does. */
const POOL = { max: 4, allowExitOnIdle: true, connectionTimeoutMillis: 3500, fallback_application_name: "echomq" };

/** Every query is written for an index. These keep to it when the statistics are missing or old. */
const PLANS = ["enable_seqscan", "enable_bitmapscan", "enable_hashjoin", "enable_mergejoin", "enable_sort", "jit"];

/** Bad data, a broken constraint, an exceeded limit, or a trigger's exception. */
const REFUSED_VALUE = /^(?:22|23|54|P0)/;

/** A lost connection also rejects its query. Without a listener, it would end the process. */
function ignore(): void {}

/** Returns the package `pg`. Throws `missing_peer`. */
export function loadPg(): Pg {
  try {
    return requirePg() as Pg;
  } catch (cause) {
    const message = "History in PostgreSQL needs the package pg: npm install pg. Or pass a pg.Pool as history.";
    throw new EchoMQError("missing_peer", message, { cause, details: { package: "pg" } });
  }
}

/** Opens a pool for a URL, or borrows the user's. */
export function openPostgres(database: string | PostgresPool): Driver {
  if (typeof database !== "string") return { run: (...call) => run(database, ...call), close: ignore };
  const pool = new (loadPg().Pool)({ ...POOL, connectionString: database });
  pool.on("error", ignore);
  return { run: (...call) => run(pool, ...call), close: () => void pool.end().catch(ignore) };
}

async function run(pool: PostgresPool, ...[{ mode, statements }, call]: Parameters<Driver["run"]>): Promise<Results> {
  // Only its own vacuum removes old versions of a row.
  if (mode === "purge") return [];
  const client = await pool.connect().catch(rethrow);
  if (call.signal.aborted) {
    client.release();
    return [];
  }
  // Ending the connection rolls back, and works when the database does not answer.
  let destroy = (): void => {
    destroy = ignore;
    client.release(true);
  };
  const onAbort = () => destroy();
  client.on("error", ignore);
  call.signal.addEventListener("abort", onAbort);
  try {
    await client.query(begin(mode, call));
    const results: Results = [];
    for (const { text, values = [], isGuard } of statements) {
      let count = 0;
      const numbered = values.length === 0 ? text : text.replaceAll("?", () => `$${++count}`);
      const { rows } = await client.query(numbered, [...values]);
      results.push(rows);
      if (isGuard && rows.length === 0) break;
    }
    await client.query("COMMIT");
    client.off("error", ignore);
    client.release();
    return results;
  } catch (error) {
    destroy();
    return rethrow(error);
  } finally {
    call.signal.removeEventListener("abort", onAbort);
  }
}

function begin(mode: "read" | "write", { timeoutMs }: Call): string {
  const settings = [
    ...PLANS.map((name) => `${name} = off`),
    "max_parallel_workers_per_gather = 0",
    `statement_timeout = ${timeoutMs}`,
    // A frozen process must not keep the queue's lock.
    `idle_in_transaction_session_timeout = ${timeoutMs}`,
  ].map((setting) => `SET LOCAL ${setting};`);
  if (mode === "read") return `BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; ${settings.join("")}`;
  // The server drops a job once its row is committed, so a commit must survive a crash.
  const durable =
    "SELECT set_config('synchronous_commit', 'on', true) WHERE current_setting('synchronous_commit') = 'off'";
  return `BEGIN ISOLATION LEVEL READ COMMITTED; ${settings.join("")} ${durable}`;
}

function rethrow(error: unknown): never {
  const code = String((error as { code?: unknown }).code);
  const fault = REFUSED_VALUE.test(code) ? "refused_value" : undefined;
  // A refused connection to a host with several addresses has only a code.
  throw new DriverError(causeText(error) || code, code === "42P01" ? "no_tables" : fault);
}
