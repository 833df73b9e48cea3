/**
 * Measures what `durability: { claims: true }` costs a worker.
 *
 * Usage: `node bench/suite/durability.mjs [seconds] [rounds]`
 *
 * A worker with an empty handler drains a backlog on a primary with one replica, both on loopback. A real network adds
 * its round trips to each confirmation.
 */

import { setTimeout as pause } from "node:timers/promises";
import { Queue, Worker } from "../../dist/index.js";
import { startBenchServer } from "../bench-server.mjs";

const SECONDS = Number(process.argv[2] ?? 1);
const ROUNDS = Number(process.argv[3] ?? 3);
const BACKLOG = 50_000;
const WARM_UP_JOBS = 500;
const CONCURRENCIES = [1, 10, 100];
const SETTINGS = [{ replicas: 1 }, { replicas: 1, claims: true }];

const primary = await startBenchServer(["--repl-diskless-sync-delay", "0"]);
const replica = await startBenchServer(["--replicaof", "127.0.0.1", new URL(primary.url).port]);

/** Times the jobs after the warm-up, until the backlog or the time runs out. */
async function jobsPerSecond(concurrency, durability) {
  const connection = { url: primary.url, durability: { ...durability, timeout: "10s" } };
  const queue = new Queue("durable", { connection });
  await queue.addBulk(Array.from({ length: BACKLOG }, () => ({ name: "empty", data: {} })));
  const worker = new Worker("durable", () => {}, { connection, concurrency });
  try {
    return await new Promise((resolve, reject) => {
      let [completed, startedAt] = [0, 0];
      worker.on("error", reject).on("completed", () => {
        if (++completed === WARM_UP_JOBS) startedAt = performance.now();
        const seconds = (performance.now() - startedAt) / 1000;
        if (completed === BACKLOG || (startedAt > 0 && seconds >= SECONDS))
          resolve((completed - WARM_UP_JOBS) / seconds);
      });
    });
  } finally {
    await worker.close();
    await queue.close();
    await primary.flush();
    await pause(100);
  }
}

const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];
const whole = (value) => Math.round(value).toLocaleString("en");

try {
  console.log(`Jobs per second with an empty handler and one replica on loopback, medians of ${ROUNDS} rounds.\n`);
  console.log("| Concurrency | `replicas: 1` | With `claims: true` | Ratio |\n| ---: | ---: | ---: | ---: |");
  for (const concurrency of CONCURRENCIES) {
    const samples = SETTINGS.map(() => []);
    for (let round = 0; round < ROUNDS; round++) {
      for (const [at, setting] of SETTINGS.entries()) samples[at].push(await jobsPerSecond(concurrency, setting));
    }
    const [plain, confirmed] = samples.map(median);
    console.log(`| ${concurrency} | ${whole(plain)} | ${whole(confirmed)} | ${(confirmed / plain).toFixed(2)} |`);
  }
} finally {
  await Promise.all([replica.stop(), primary.stop()]);
}
