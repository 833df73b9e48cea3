/**
 * Writes one half of the large values into a folder, with the build in the working directory. It reads
 * `{ connection, half, ending, values }` from its standard input, and exits as `ending` says.
 */

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import os from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

const DECADES_MS = 50 * 365 * 86_400_000;

// Worker IDs and stack traces would put this machine's name and paths into the fixtures.
os.hostname = () => "example";
Error.stackTraceLimit = 0;

const load = createRequire(join(process.cwd(), "package.json"));
const { connect, EventStream, Queue, Worker } = load("echomq");
const { connection, half, ending, values } = JSON.parse(readFileSync(0, "utf8"));
const [reports, uploads] = ["reports", "uploads"].map((name) => new Queue(name, { connection }));
const stream = new EventStream("reports", "audit", { connection });
let isUploading = false;

const handlers = {
  kept: () => values.completed,
  keptResult: () => values.keptResult,
  async dead(job) {
    await job.log(values.deadLog);
    throw new Error(values.error);
  },
  // This workflow spans both halves, so each of its keys has values in both files.
  async report(job, { step, output }) {
    for (const name of ["snapshot", "journal"]) {
      await step.wait(`start ${name}`);
      await step.run(`draft ${name}`, async () => {
        await job.log(values.log);
        await output(values.output);
        return values.step;
      });
    }
    await step.wait("finish");
  },
  async interrupted(_, { step, signal }) {
    await step.run("render", () => values.interruptedStep);
    await step.run("upload", async () => {
      isUploading = true;
      await once(signal, "abort");
      signal.throwIfAborted();
    });
  },
};

async function until(isTrue) {
  while (!(await isTrue())) await pause(10);
}

/** Results last a day at most, and output a year. A fixture must last longer. */
async function prolongKeys() {
  const lease = connect(connection);
  for (const { key, suffix } of await load("echomq/testing").dumpQueue(lease.engine, "reports")) {
    if (/:(?:output|result|watch)$|^de:%rs:/.test(suffix))
      assert.equal(await lease.engine.command(["PEXPIRE", key, String(DECADES_MS)]), 1);
  }
  await lease.release();
}

const kept = { removeOnComplete: false, removeOnFail: false, attempts: 1 };
await uploads.add("waiting", values.payload, { ...kept, jobId: half });
await stream.append({ text: values.stream });
await reports.add("kept", null, { ...kept, jobId: `kept ${half}` });
await reports.add("keptResult", null, { removeOnComplete: true, keepResult: "1d", jobId: `result ${half}` });
await reports.add("dead", null, { ...kept, jobId: `dead ${half}` });
if (half === "snapshot") await reports.add("report", values.workflowPayload, { ...kept, jobId: "report" });
await reports.send("report", `start ${half}`, values.takenMessage);
await reports.send("report", `note ${half}`, values.unreadMessage);
// The lease is short, so that a test that opens the folder at once need not wait for it.
const worker = new Worker("reports", handlers, { connection, lease: "3s" }).on("failed", () => {});
await until(async () => Object.values(await reports.getJobCounts("pending", "active")).every((count) => count === 0));
await prolongKeys();
if (half === "journal") {
  await reports.add("interrupted", values.workflowPayload, { ...kept, jobId: "interrupted" });
  await until(async () => isUploading && (await reports.getSteps("interrupted"))[0]?.state === "completed");
}
if (ending === "killed") process.kill(process.pid, "SIGKILL");
await worker.close({ timeout: 0 });
await Promise.all([reports, uploads, stream].map((client) => client.close()));
