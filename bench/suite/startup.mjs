/**
 * Compares the startup cost of a producer with BullMQ's.
 *
 * Usage: `npm run build && npm ci --prefix bench && node bench/suite/startup.mjs [--rounds 9]`
 *
 * Each library has its default install: EchoMQ with iovalkey, BullMQ with ioredis. Costs are medians over new processes
 * that take turns. They include Node.js's own startup. An uncounted first round warms the file and script caches.
 */

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { startBenchServer } from "../bench-server.mjs";

const path = (relative) => fileURLToPath(new URL(relative, import.meta.url));

const LIBRARIES = [
  { name: "echomq", folder: path("../..") },
  { name: "bullmq", folder: path("..") },
];

const ROWS = {
  importCpu: "Import: CPU (ms)",
  addCpu: "Import and first add: CPU (ms)",
  addRss: "Import and first add: RSS (MiB)",
};

function producer(name, port) {
  return `
    import { Queue } from "${name}";
    const cpu = () => (process.cpuUsage().user + process.cpuUsage().system) / 1000;
    const importCpu = cpu();
    const queue = new Queue("startup", { connection: { host: "127.0.0.1", port: ${port} } });
    queue.add("welcome", { to: "ada" }).then(() => {
      const cost = { importCpu, addCpu: cpu(), addRss: process.memoryUsage.rss() / 2 ** 20 };
      console.log(JSON.stringify(cost));
      return queue.close();
    });
  `;
}

function startupCost({ name, folder }, port) {
  const args = ["--input-type=module", "--eval", producer(name, port)];
  return JSON.parse(execFileSync(process.execPath, args, { cwd: folder, encoding: "utf8", timeout: 60_000 }));
}

function median(samples, key) {
  const values = samples.map((sample) => sample[key]).sort((a, b) => a - b);
  return values[values.length >> 1];
}

const rounds = Number(parseArgs({ options: { rounds: { type: "string", default: "9" } } }).values.rounds);
if (!readFileSync(path("../../dist/entry/index.js"), "utf8").includes("../cjs/")) {
  throw new Error("dist/ holds the unbundled development build. Run npm run build first.");
}

const server = await startBenchServer();
try {
  const { port } = new URL(server.url);
  const samples = LIBRARIES.map(() => []);
  for (let round = 0; round <= rounds; round++) {
    for (const [index, library] of LIBRARIES.entries()) {
      const cost = startupCost(library, port);
      if (round > 0) samples[index].push(cost);
    }
  }
  console.log(`Medians of ${rounds} new processes, including the startup of Node.js.\n`);
  console.log("| Lower is better | EchoMQ | BullMQ | Ratio |\n| --- | ---: | ---: | ---: |");
  for (const [key, title] of Object.entries(ROWS)) {
    const [ours, theirs] = samples.map((list) => median(list, key));
    console.log(`| ${title} | ${ours.toFixed(0)} | ${theirs.toFixed(0)} | ${(ours / theirs).toFixed(2)} |`);
  }
} finally {
  await server.stop();
}
