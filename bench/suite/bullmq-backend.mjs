/**
 * One BullMQ application on both backends: `npm run bench -- bullmq-backend [rounds] [jobs]`.
 *
 * The backends take turns on one server, with Lua scripts. Figures are medians after one warm-up round.
 */

import { readFileSync } from "node:fs";
import { createRedisBackend, Queue, Worker } from "bullmq";
import { createBackend } from "../../dist/integrations/bullmq/index.js";
import { startBenchServer } from "../bench-server.mjs";
import { spread } from "../report.ts";

const [rounds = 3, jobs = 20_000] = process.argv.slice(2).map(Number);
const BACKENDS = { bullmq: createRedisBackend, echomq: createBackend() };
const CASES = [
  { concurrency: 100, removeOnComplete: true, count: jobs },
  { concurrency: 100, removeOnComplete: false, count: jobs },
  { concurrency: 1, removeOnComplete: true, count: Math.ceil(jobs / 5) },
];

const server = await startBenchServer();
const connection = { host: "127.0.0.1", port: Number(new URL(server.url).port) };

/** Wall time, Node.js CPU time and, on Linux, server CPU time, in microseconds. */
function clocks() {
  const { user, system } = process.cpuUsage();
  const serverNs = process.platform === "linux" ? readFileSync(`/proc/${server.pid}/schedstat`, "utf8") : "";
  return [performance.now() * 1000, user + system, Number.parseInt(serverNs, 10) / 1000];
}

async function perJob(count, work) {
  const before = clocks();
  await work();
  return clocks().map((now, at) => (now - before[at]) / count);
}

async function run(backend, { concurrency, removeOnComplete, count }) {
  await server.flush();
  const queue = new Queue("bench", { connection, defaultJobOptions: { removeOnComplete } }, backend);
  const worker = new Worker("bench", async () => undefined, { connection, concurrency, autorun: false }, backend);
  await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);
  const add = await perJob(count, async () => {
    for (let left = count; left > 0; left -= concurrency) {
      await Promise.all(Array.from({ length: Math.min(left, concurrency) }, (_, n) => queue.add("job", { n })));
    }
  });
  let left = count;
  const finished = new Promise((resolve) => worker.on("completed", () => --left === 0 && resolve()));
  const work = await perJob(count, () => Promise.race([worker.run(), finished]));
  await Promise.all([worker.close(), queue.close()]);
  return { add, process: work };
}

const shown = ([wall, node, onServer]) => `${Math.round(1e6 / wall)}/s (${node.toFixed(0)} + ${onServer.toFixed(0)})`;

const header = ["Phase", "Concurrency", "Jobs kept", "Redis backend", "EchoMQ backend", "Speed-up"];
const rows = [header, header.map(() => "---")];
for (const each of CASES) {
  const runs = { bullmq: [], echomq: [] };
  for (let round = 0; round <= rounds; round++) {
    for (const [name, backend] of Object.entries(BACKENDS)) runs[name].push(await run(backend, each));
  }
  for (const phase of ["add", "process"]) {
    const [theirs, ours] = Object.values(runs).map((all) =>
      [0, 1, 2].map((at) => spread(all.slice(1).map((one) => one[phase][at])).median),
    );
    const ratio = (theirs[0] / ours[0]).toFixed(2);
    rows.push([phase, each.concurrency, each.removeOnComplete ? "no" : "yes", shown(theirs), shown(ours), ratio]);
  }
}
console.log(`Jobs per second (CPU µs per job in Node.js + on the server), medians of ${rounds} rounds.\n`);
for (const row of rows) console.log(`| ${row.join(" | ")} |`);
await server.stop();
