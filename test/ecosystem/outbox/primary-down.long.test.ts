/** A cluster primary that is down delays only the outbox rows of its own queues. */

/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment, typescript/no-unsafe-call */
/* oxlint-disable typescript/no-unsafe-member-access, typescript/no-unsafe-return -- libraries load untyped */

import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { Queue, Worker } from "../../../src/index.ts";
import { Outbox, OutboxRelay, outboxMigration } from "../../../src/integrations/outbox/index.ts";
import { startTestPostgres } from "../../../tools/server/start-postgres.ts";
import { closing } from "../../servers/integration/connection/everyday-use.ts";
import { openEngine, recordingPorts } from "../../servers/integration/valkey/setup-engine.ts";
import { startLopsidedCluster } from "../../support/server/lopsided-cluster.ts";
import { loadLibraries } from "./libraries.ts";

const { pg, Database } = await loadLibraries();
const [postgres, cluster] = await Promise.all([startTestPostgres(), startLopsidedCluster()]);
const pool = new pg.Pool({ connectionString: postgres.url });
const client = await pool.connect();
const sqlite = new Database(":memory:");
await pool.query(outboxMigration("postgres"));
sqlite.exec(outboxMigration("sqlite"));

afterAll(async () => {
  client.release();
  sqlite.close();
  await pool.on("error", () => undefined).end();
  await Promise.all([postgres.stop(), cluster.stop()]);
});

const eventually = (read) => expect.poll(read, { timeout: 30_000, interval: 10 });
const connect = () => openEngine({ connection: cluster.url, ports: recordingPorts(), commandTimeoutMs: 60_000 });

/** Databases on which the relay never manages to delete a row. */
const noDelete = (text) => text.replace("DELETE", "BROKEN");
const stuckPostgres = { query: (text, values) => pool.query(noDelete(text), values) };
const stuckSqlite = { inTransaction: false, prepare: (text) => sqlite.prepare(noDelete(text)) };

describe.each([
  { name: "PostgreSQL", database: pool, tx: client, stuck: stuckPostgres },
  { name: "SQLite", database: sqlite, tx: sqlite, stuck: stuckSqlite },
])("on $name", ({ name, database, tx, stuck }) => {
  async function setUp() {
    const connection = connect();
    await connection.nodeStatus().ready();
    const open = (queueName: string) => {
      const outbox = new Outbox(queueName, { logger: { ...console, warn() {} } });
      const add = async (...numbers: number[]) => {
        for (const number of numbers) await outbox.add(tx, "a", number, { lane: "one" });
      };
      const work = () => {
        const runs: unknown[] = [];
        const worker = closing(new Worker(queueName, (job) => void runs.push(job.data), { connection }));
        worker.on("error", () => {});
        return runs;
      };
      return { add, work, queue: closing(new Queue(queueName, { connection })) };
    };
    const [healthy, hit] = [open(name), open(cluster.victimQueue)];
    await hit.queue.obliterate({ force: true });
    return { healthy, hit };
  }

  const startRelay = (on = database) =>
    closing(new OutboxRelay({ database: on, connection: connect(), pollInterval: 20 })).on("error", () => {});

  /** Kills the primary with its data saved, and returns the function that starts it again. */
  async function killVictim() {
    let started: Promise<void> | undefined;
    const restart = () => (started ??= cluster.victim.start());
    await cluster.victim.command("SAVE");
    await cluster.victim.kill();
    onTestFinished(restart);
    return restart;
  }

  it("relays other queues meanwhile, and then each of its rows once and in order", async () => {
    const { healthy, hit } = await setUp();
    await hit.queue.setLimits({ lanes: { ordered: true } });
    const [healthyRuns, hitRuns] = [healthy.work(), hit.work()];
    // The batch stays open although these jobs have run and are gone.
    await hit.add(1, 2);
    const first = startRelay(stuck);
    await eventually(() => hitRuns).toEqual([1, 2]);
    await eventually(() => hit.queue.getJobCounts()).toMatchObject({ active: 0 });
    await first.close();
    const restart = await killVictim();
    const [relay] = [startRelay(), startRelay()];
    for (const number of [3, 4]) {
      await hit.add(number);
      await healthy.add(number);
      await eventually(() => healthyRuns.at(-1)).toBe(number);
    }
    await eventually(() => relay.stats()).toMatchObject({ pending: 4, failed: 0 });
    expect(await relay.retryFailed()).toBe(0);
    await restart();
    await hit.add(5);
    await eventually(() => relay.stats()).toEqual({ pending: 0, failed: 0, lagMs: 0, relayed: expect.any(Number) });
    await eventually(() => hitRuns).toEqual([1, 2, 3, 4, 5]);
    expect(healthyRuns).toEqual([3, 4]);
  });

  it("keeps held rows behind those that wait for room in their lane", async () => {
    const { healthy, hit } = await setUp();
    await hit.queue.setLimits({ lanes: { ordered: true, maxWaiting: 1 } });
    await hit.add(1, 2);
    const relay = startRelay();
    await eventually(() => relay.stats()).toMatchObject({ pending: 1, relayed: 1 });
    await relay.close();
    await hit.queue.setLimits({ lanes: { ordered: true, maxWaiting: 10 } });
    const restart = await killVictim();
    await hit.add(3);
    await healthy.add(1);
    const next = startRelay();
    await eventually(() => next.stats()).toMatchObject({ pending: 2, failed: 0, relayed: 1 });
    expect((await next.stats()).lagMs).toBeGreaterThan(0);
    await restart();
    const runs = hit.work();
    await eventually(() => runs).toEqual([1, 2, 3]);
    await eventually(() => next.stats()).toMatchObject({ pending: 0, failed: 0 });
  });
});
