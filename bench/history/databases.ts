/** The two databases of the suite `history`, in a folder that outlasts a run. */

import { statSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { PostgresPool } from "../../dist/runtime/history/postgres-driver.js";
import { startPostgres } from "../../tools/server/start-postgres.ts";

type Row = Record<string, unknown>;

interface Pool extends PostgresPool {
  query(text: string): Promise<{ readonly rows: Row[] }>;
  end(): Promise<void>;
  on(event: "error", listener: () => void): this;
}

export interface Database extends AsyncDisposable {
  readonly dialect: "sqlite" | "postgres";
  /** Its name and version. */
  readonly title: string;
  readonly url: string;
  query(text: string): Promise<Row[]>;
  /** Runs statements as one transaction, with settings for a bulk load. */
  load(...statements: string[]): Promise<void>;
  /** Leaves the database as it would be after running for a long time. */
  settle(): Promise<void>;
  /** The size of the tables with their indexes. */
  bytes(): Promise<number>;
}

const SQLITE_LOADING = "PRAGMA journal_mode = DELETE; PRAGMA synchronous = OFF; PRAGMA cache_size = -500000";
const POSTGRES_LOADING = "SET LOCAL synchronous_commit = off; SET LOCAL maintenance_work_mem = '1GB'";

/** The option `history`. EchoMQ cannot open a URL of PostgreSQL here, because only the benchmarks' package has `pg`. */
export function historyAt(url: string): string | PostgresPool {
  return url.startsWith("sqlite:") ? url : openPool(url);
}

/** It is like the pool that EchoMQ opens for a URL. */
function openPool(connectionString: string): Pool {
  const pg = createRequire(import.meta.url)("pg") as { Pool: new (options: object) => Pool };
  // The server may stop before an ended connection has closed.
  return new pg.Pool({ connectionString, max: 4, allowExitOnIdle: true }).on("error", () => {});
}

/** It keeps no connection, because an open one would save EchoMQ some work. */
export async function openSqlite(folder: string): Promise<Database> {
  const path = join(folder, "history.db");
  const exec = async (text: string) => {
    using database = new DatabaseSync(path);
    database.exec(text);
  };
  return {
    dialect: "sqlite",
    title: `SQLite ${process.versions["sqlite"]}`,
    url: `sqlite:${path}`,
    async query(text) {
      using database = new DatabaseSync(path);
      return database.prepare(text).all();
    },
    load: (...statements) => exec([SQLITE_LOADING, "BEGIN", ...statements, "COMMIT"].join(";")),
    settle: () => exec("PRAGMA journal_mode = WAL"),
    bytes: async () => statSync(path).size,
    async [Symbol.asyncDispose]() {},
  };
}

export async function openPostgres(folder: string): Promise<Database> {
  const server = await startPostgres(join(folder, "postgres"));
  const pool = openPool(server.url);
  const query = async (text: string) => (await pool.query(text)).rows;
  const value = async (text: string) => String((await query(`SELECT ${text} AS value`))[0]?.["value"]);
  return {
    dialect: "postgres",
    title: `PostgreSQL ${await value("split_part(current_setting('server_version'), ' ', 1)")}`,
    url: server.url,
    query,
    load: async (...statements) => void (await pool.query([POSTGRES_LOADING, ...statements].join(";"))),
    async settle() {
      await query("VACUUM ANALYZE");
      await query("CHECKPOINT");
    },
    bytes: async () =>
      Number(await value("pg_total_relation_size('echomq_history') + pg_total_relation_size('echomq_history_tags')")),
    async [Symbol.asyncDispose]() {
      await pool.end();
      await server.stop();
    },
  };
}
