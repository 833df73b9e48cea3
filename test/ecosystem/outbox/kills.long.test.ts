/** Kills producers and relays with SIGKILL and crashes both stores. `ECHOMQ_KILLS` overrides the number of kills. */

/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment, typescript/no-unsafe-call */
/* oxlint-disable typescript/no-unsafe-member-access, typescript/no-unsafe-return -- libraries load untyped */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { Queue, Worker } from "../../../src/index.ts";
import { OutboxRelay, outboxMigration } from "../../../src/integrations/outbox/index.ts";
import { startTestPostgres } from "../../../tools/server/start-postgres.ts";
import { buildChild } from "../../servers/crash/build-child.ts";
import { rounds } from "../../support/random/rounds.ts";
import { startServer } from "../../support/server/start-server.ts";
import { loadLibraries } from "./libraries.ts";

const KILLS = Number(process.env["ECHOMQ_KILLS"] ?? rounds(1000));
const OUTAGES = 6;
const RUN_CACHED = join(import.meta.dirname, "run-cached.cjs");
const { pg } = await loadLibraries();
const ignore = () => undefined;

it(`enqueues exactly the committed jobs, in lane order, across ${KILLS} kills`, async () => {
  const postgres = await startTestPostgres();
  onTestFinished(() => postgres.stop());
  const valkey = await startServer({ config: { appendonly: "yes", appendfsync: "always" } });
  onTestFinished(() => valkey.stop());
  // Node.js cannot snapshot the network clients.
  const program = await buildChild(new URL("libraries/child.mjs", import.meta.url), { snapshot: false });
  onTestFinished(() => program.remove());
  const pool = new pg.Pool({ connectionString: postgres.url }).on("error", ignore);
  onTestFinished(() => pool.end());
  await pool.query(outboxMigration("postgres"));
  await pool.query("CREATE TABLE orders (id serial, key uuid DEFAULT gen_random_uuid(), lane text)");

  const connection = valkey.url;
  const queue = new Queue("orders", { connection }).on("error", ignore);
  onTestFinished(() => queue.close());
  // Keyed by job ID: a server crash can rerun a job, but a second enqueue has a new ID.
  const ran = { a: new Map(), b: new Map() };
  for (const lane of Object.keys(ran)) await queue.lane(lane).ordered(true);
  const worker = new Worker("orders", (job) => void ran[job.lane].set(job.id, job.data), {
    connection,
    concurrency: 2,
    lease: "3s",
    crashLimit: 100,
  });
  worker.on("error", ignore);
  onTestFinished(() => worker.close());

  const kills = { producer: 0, relay: 0, "doomed-relay": 0 };
  const total = () => kills.producer + kills.relay + kills["doomed-relay"];
  const done = new AbortController();
  onTestFinished(() => done.abort());
  async function killRepeatedly(role: keyof typeof kills) {
    while (!done.signal.aborted) {
      const child = spawn(process.execPath, [RUN_CACHED, ...program.args, role, postgres.url, connection], {
        // An inherited NODE_EXTRA_CA_CERTS can triple the startup time of Node.js.
        env: {},
        stdio: ["pipe", "pipe", "ignore"],
      });
      const kill = () => child.kill("SIGKILL");
      done.signal.addEventListener("abort", kill);
      let steps = 1 + (kills[role] % (role === "producer" ? 23 : 5));
      child.stdout.on("data", (bytes) => {
        steps -= bytes.length;
        if (steps <= 0) kill();
      });
      const [, signal] = await once(child, "close");
      done.signal.removeEventListener("abort", kill);
      if (signal === "SIGKILL" && !done.signal.aborted) kills[role]++;
    }
  }
  const loops = Promise.all(Object.keys(kills).map(killRepeatedly));
  const patiently = { timeout: 180_000 };
  for (let outage = 1; outage <= OUTAGES; outage++) {
    await expect.poll(total, patiently).toBeGreaterThan((KILLS * outage) / (OUTAGES + 1));
    if (outage % 2 === 0) await postgres.crash().then(() => postgres.start());
    else await valkey.kill().then(() => valkey.start());
  }
  await expect.poll(total, patiently).toBeGreaterThanOrEqual(KILLS);
  done.abort();
  await loops;
  for (const [role, count] of Object.entries(kills)) expect(count, role).toBeGreaterThan(KILLS / 20);

  // Waits for a commit that was in flight when its producer died.
  await pool.query("BEGIN; LOCK orders; COMMIT");
  const relay = new OutboxRelay({ database: pool, connection });
  onTestFinished(() => relay.close());
  await expect.poll(() => relay.stats(), patiently).toMatchObject({ pending: 0, failed: 0 });
  await expect
    .poll(() => queue.getJobCounts(), patiently)
    .toMatchObject({ pending: 0, active: 0, scheduled: 0, dead: 0 });
  for (const [lane, jobs] of Object.entries(ran)) {
    const { rows } = await pool.query("SELECT key FROM orders WHERE lane = $1 ORDER BY id", [lane]);
    expect(rows.length).toBeGreaterThan(KILLS / 10);
    expect([...jobs.values()]).toEqual(rows.map(({ key }) => key));
  }
}, 1_800_000);
