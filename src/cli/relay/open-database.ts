/** Opens the database of `echomq relay` with the driver installed in the user's project. */

import { createRequire } from "node:module";
import { resolve } from "node:path";
import type { PostgresPool, SqliteDatabase } from "../../integrations/outbox/clients.ts";
import { isSchemaName } from "../../integrations/outbox/database-schema.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { readDatabaseUrl, schemaParameter } from "./database-url.ts";

export interface OpenDatabase {
  readonly database: PostgresPool | SqliteDatabase;
  /** The schema that the URL names, if the outbox tables are there. */
  findSchema?(): Promise<string | undefined>;
  close(): Promise<void> | void;
}

const TIMEOUT_MS = 30_000;

export function openDatabase(url: string): OpenDatabase {
  const location = readDatabaseUrl(url);
  if ("connectionString" in location) {
    const { Pool } = loadDriver("pg") as { Pool: new (options: object) => PostgresPool & { end(): Promise<void> } };
    const pool = new Pool({
      ...location,
      max: 3,
      keepAlive: true,
      connectionTimeoutMillis: TIMEOUT_MS,
      query_timeout: TIMEOUT_MS,
    });
    // The relay reports these errors while it runs. One during shutdown must not crash the process.
    pool.on("error", () => undefined);
    return { database: pool, findSchema: () => findSchema(pool, location.connectionString), close: () => pool.end() };
  }
  const { path } = location;
  const Database = loadDriver("better-sqlite3") as new (
    path: string,
    options: object,
  ) => SqliteDatabase & { close(): void };
  try {
    const database = new Database(path, { fileMustExist: true });
    return { database, close: () => database.close() };
  } catch (cause) {
    throw new EchoMQError("invalid_connection", `Could not open the SQLite database ${path}: ${String(cause)}`, {
      cause,
    });
  }
}

/** The parameter names the application's schema, and the outbox may well be on the `search_path` instead. */
async function findSchema(pool: PostgresPool, connectionString: string): Promise<string | undefined> {
  const schema = schemaParameter(connectionString);
  if (!isSchemaName(schema)) return undefined;
  const text = "SELECT FROM pg_tables WHERE schemaname = $1 AND tablename = 'echomq_outbox'";
  return (await pool.query(text, [schema])).rows.length > 0 ? schema : undefined;
}

function loadDriver(name: string): unknown {
  try {
    return createRequire(resolve("package.json"))(name);
  } catch (cause) {
    throw new EchoMQError("missing_peer", `Could not load ${name}: run npm install ${name} in this directory`, {
      cause,
    });
  }
}
