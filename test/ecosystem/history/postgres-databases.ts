/** A PostgreSQL server for one test file, with a new database for each test. */

/* oxlint-disable typescript/no-unsafe-assignment, typescript/no-unsafe-call -- pg loads untyped */
/* oxlint-disable typescript/no-unsafe-member-access, typescript/no-unsafe-return */

import { createRequire } from "node:module";
import { join } from "node:path";
import { afterAll, onTestFinished } from "vitest";
import { startTestPostgres } from "../../../tools/server/start-postgres.ts";
import type { TestDatabase } from "../../support/history/databases.ts";
import { installPackages } from "../../support/install-packages.ts";

const LIBRARIES = join(import.meta.dirname, "libraries");
const TABLES = ["echomq_history", "echomq_history_tags", "echomq_history_queues"];

/** With this `NODE_PATH`, EchoMQ finds `pg` in a child process. */
export const NODE_PATH = join(LIBRARIES, "node_modules");

export async function usePostgres() {
  installPackages(LIBRARIES);
  const pg = createRequire(join(LIBRARIES, "package.json"))("pg");
  const server = await startTestPostgres();
  afterAll(() => server.stop());
  let count = 0;

  function poolAt(url: string, options = {}) {
    const pool = new pg.Pool({ connectionString: url, ...options }).on("error", () => {});
    onTestFinished(() => pool.end());
    return pool;
  }

  async function database(settings = ""): Promise<TestDatabase & { readonly url: string }> {
    const name = `history${++count}`;
    await poolAt(server.url).query(`CREATE DATABASE ${name} ${settings}`);
    const url = server.url.replace(/postgres$/, name);
    const pool = poolAt(url);
    const query = async (text: string, values?: readonly unknown[]) => (await pool.query(text, values)).rows;
    async function backUp() {
      for (const table of TABLES) await query(`CREATE TABLE old_${table} AS TABLE ${table}`);
      return () => query(TABLES.map((table) => `TRUNCATE ${table}; INSERT INTO ${table} TABLE old_${table}`).join(";"));
    }
    return { dialect: "postgres", history: pool, url, query, backUp };
  }

  return { pg, server, poolAt, database };
}
