/**
 * Time and peak memory of `echomq migrate bullmq` at a tenth of the jobs and at all of them.
 *
 * Usage: node bench/suite/migrate.mjs [jobs]. BullMQ writes waiting, prioritized and delayed jobs. The command runs
 * with a capped heap, so it fails if it retains anything sizeable per job. A million jobs need about 2 GB on the
 * server.
 */

import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { Queue } from "bullmq";
import { startBenchServer } from "../bench-server.mjs";

const JOBS = Number(process.argv[2] ?? 1_000_000);
if (!Number.isSafeInteger(JOBS) || JOBS < 10) throw new Error("The job count must be an integer of at least 10.");
const HEAP_MIB = 64;
/** Node.js would shrink the young generation along with the heap, and the time would then measure the cap. */
const YOUNG_GENERATION = "--max-semi-space-size=16";
const MAIN = fileURLToPath(new URL("../../dist/cli/main.js", import.meta.url));
const PROBE =
  'data:text/javascript,process.on("exit", () => process.stderr.write(String(process.resourceUsage().maxRSS)))';
const OPTIONS = [{}, {}, { priority: 5 }, { delay: 3_600_000 }];

async function fill(url, count) {
  const queue = new Queue("mail", { connection: { host: "127.0.0.1", port: Number(new URL(url).port) } });
  for (let added = 0; added < count; added += 1000) {
    const job = (_, at) => ({
      name: "send",
      data: { to: `user${added + at}@example.com` },
      opts: OPTIONS[at % OPTIONS.length],
    });
    await queue.addBulk(Array.from({ length: Math.min(1000, count - added) }, job));
  }
  await queue.close();
}

const server = await startBenchServer();
try {
  console.log(
    `| Jobs | Seconds | Jobs/s | Peak RSS in MiB (heap capped at ${HEAP_MIB}) |\n| ---: | ---: | ---: | ---: |`,
  );
  for (const count of [Math.floor(JOBS / 10), JOBS]) {
    await server.flush();
    await fill(server.url, count);
    const node = [`--max-old-space-size=${HEAP_MIB}`, YOUNG_GENERATION, "--import", PROBE, MAIN];
    const start = performance.now();
    const { stderr } = await promisify(execFile)(process.execPath, [
      ...node,
      "migrate",
      "bullmq",
      "--from",
      server.url,
      "--url",
      server.url,
      "--json",
    ]);
    const seconds = (performance.now() - start) / 1000;
    console.log(
      `| ${count} | ${seconds.toFixed(1)} | ${Math.round(count / seconds)} | ${Math.round(Number(stderr) / 1024)} |`,
    );
  }
} finally {
  await server.stop();
}
