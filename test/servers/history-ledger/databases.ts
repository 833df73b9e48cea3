/** The two databases of history, as a user's own SQL client sees them. Each ends with its test. */

import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { onTestFinished } from "vitest";
import { NODE_PATH, type usePostgres } from "../../ecosystem/history/postgres-databases.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { until } from "../../support/until.ts";
import type { Clients } from "./shop.ts";

export type Row = Record<string, unknown>;

export interface Database {
  /** For child processes, which also need the variables `env`. */
  readonly url: string;
  readonly env: Record<string, string>;
  /** For clients in this process. */
  readonly history: Clients["history"];
  query(text: string): Promise<Row[]>;
  /** No archiver can write while `work` runs. */
  whileAway(work: () => Promise<unknown>): Promise<void>;
}

/** Its outage is a write lock that another program holds. */
export function openSqlite(): Database & { isBeingWritten(): boolean } {
  const path = join(tempFolder(), "history.db");
  const reader = new DatabaseSync(path, { timeout: 60_000 });
  const writer = new DatabaseSync(path, { timeout: 0 });
  onTestFinished(() => {
    for (const database of [reader, writer]) database.close();
  });
  const tryLock = () => {
    try {
      writer.exec("BEGIN IMMEDIATE");
      return true;
    } catch (error) {
      if (!/locked/.test(String(error))) throw error;
      return false;
    }
  };
  return {
    url: `sqlite:${path}`,
    env: {},
    history: `sqlite:${path}`,
    query: (text) => Promise.resolve(reader.prepare(text).all()),
    async whileAway(work) {
      await until(tryLock, "the write lock");
      await work().finally(() => writer.exec("ROLLBACK"));
    },
    isBeingWritten() {
      if (!tryLock()) return true;
      writer.exec("ROLLBACK");
      return false;
    },
  };
}

/** Its outage is a crash, after which it recovers from its log. */
export async function openPostgres(
  postgres: Awaited<ReturnType<typeof usePostgres>>,
): Promise<Database & { isBeingWritten(): Promise<boolean> }> {
  const { server } = postgres;
  const database = await postgres.database();
  return {
    ...database,
    env: { NODE_PATH },
    async whileAway(work) {
      await server.crash();
      await work().finally(server.start);
    },
    isBeingWritten: async () =>
      (await database.query("SELECT 1 FROM pg_stat_activity WHERE backend_xid IS NOT NULL")).length > 0,
  };
}
