/** An outbox on virtual time. Its table is in a SQLite database in memory. */

import { DatabaseSync, type DatabaseSyncOptions } from "node:sqlite";
import { onTestFinished } from "vitest";
import { borrowed } from "../../../../src/core/support/engine-lease.ts";
import type { SqliteDatabase } from "../../../../src/integrations/outbox/clients.ts";
import { Outbox, type OutboxJobOptions, outboxMigration } from "../../../../src/integrations/outbox/index.ts";
import { RelayCore } from "../../../../src/integrations/outbox/relay.ts";
import { FlowFixture } from "../../features/flow/flow-fixture.ts";

/** A relay with this hook enqueues its batch, but cannot finish it. */
export function failDeletes(text: string): void {
  if (text.startsWith("DELETE")) throw new Error("The disk has failed");
}

export function outboxFixture(databaseOptions: DatabaseSyncOptions = {}) {
  const world = new FlowFixture();
  const sqlite = new DatabaseSync(":memory:", databaseOptions);
  sqlite.exec(outboxMigration("sqlite"));
  onTestFinished(() => sqlite.close());
  // Hooks run in reverse order, so the relays close before their database.
  world.closeWithTest();
  /** The database with the interface of better-sqlite3. */
  const connect = (onStatement?: (text: string) => void) => ({
    get inTransaction() {
      return sqlite.isTransaction;
    },
    prepare(text: string) {
      onStatement?.(text);
      return sqlite.prepare(text) as ReturnType<SqliteDatabase["prepare"]>;
    },
  });
  const jobsOf = (queue: string) => world.queue(queue).getJobs("pending", 0, 999, true);
  return {
    world,
    sqlite,
    connect,
    jobsOf,
    /** The data of a queue's ready jobs, oldest first. */
    waiting: async (queue: string) => (await jobsOf(queue)).map(({ data }) => data),
    add(queue: string, items: readonly unknown[], options?: OutboxJobOptions): void {
      const outbox = new Outbox(queue, { logger: world.ports.logger });
      for (const data of items) outbox.add(connect(), "job", data, options);
    },
    /** Starts a worker, and returns the growing list of the data that it has run. */
    work(queue: string): unknown[] {
      const runs: unknown[] = [];
      world.worker(queue, ({ data }) => void runs.push(data));
      return runs;
    },
    /** Starts a relay in a process of its own. */
    start(engine = world.otherEngine(), onStatement?: (text: string) => void) {
      const options = { database: connect(onStatement), pollInterval: 200 };
      const relay = new RelayCore(borrowed(engine), options);
      const events = { errors: [] as unknown[], relayed: [] as number[], failed: [] as unknown[] };
      relay.on("error", (error) => void events.errors.push(error));
      relay.on("relayed", (count) => void events.relayed.push(count));
      relay.on("failed", (row) => void events.failed.push(row));
      world.onClose(() => relay.close());
      return { relay, engine, ...events };
    },
  };
}
