/** Sandboxes contain blocked, crashing and broken handlers. */

import { existsSync, rmSync, writeFileSync } from "node:fs";
import { describe, expect, it, onTestFinished } from "vitest";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";
import { until } from "../../../support/until.ts";
import { MODES, sandboxed, writeModule } from "./sandboxed.ts";

const POLL = { timeout: 60_000 };
const HANDLERS = `
import { existsSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
let count = 0;
const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
export default {
  count: () => ++count,
  blocks(job) { writeFileSync(job.data + ".blocked", ""); while (!existsSync(job.data + ".go")) block(5); return job.token; },
  async loops(job) { await job.log("looping"); for (;;); },
  async waits(job) { while (!existsSync(job.data)) await sleep(20); return job.token; },
  exits: () => process.exit(3),
  floats() { Promise.reject(new Error("stray")); },
  leavesTimer() { setInterval(() => { if (globalThis.next) throw new Error("leftover"); }, 1); count++; },
  leavesPromise() { (async () => { while (!globalThis.next) await sleep(1); throw new Error("leftover"); })(); count++; },
  async follows(job) { globalThis.next = count > 0; if (count > 0) await sleep(60_000); return job.attempt; },
  reports(job, { progress, log }) { for (let n = 1; n <= 1e6; n++) { progress(n); if (n <= 500) log(String(n)); } },
  leaks() { for (const all = []; ; ) all.push(new Array(10_000).fill(0)); },
  grows() { globalThis.kept = Buffer.alloc(200 * 2 ** 20, 1); },
};`;

describe.each(MODES)("a sandbox %s", (mode) => {
  it("runs a job once that blocks for ten lease periods", async () => {
    // The worker's clock is virtual, so a stall of this process cannot expire the lease.
    const ports = createTestPorts();
    const connection = new EmbeddedEngine({ ports });
    onTestFinished(() => connection.close());
    const file = writeModule(HANDLERS);
    const { run } = sandboxed(file, { connection, sandbox: mode, lease: 600, heartbeatInterval: 100 });
    const result = run("blocks", file);
    await until(() => existsSync(`${file}.blocked`));
    await ports.clock.advance(6000);
    writeFileSync(`${file}.go`, "");
    expect(await result).toBe(1);
  });

  it("is killed in an endless loop by a timeout, a cancellation and close", async () => {
    const { queue, worker, run, fail, failure } = sandboxed(writeModule(HANDLERS), { sandbox: mode, stopGrace: 20 });
    const looping = async () => {
      const job = await queue.add("loops", {});
      await expect.poll(() => job.getLogs(), POLL).toEqual(["looping"]);
      return job;
    };
    expect(await fail("loops", { timeout: 50 })).toMatchObject({ code: "job_timeout" });
    const cancelled = failure();
    await queue.cancel((await looping()).id);
    expect(await cancelled).toMatchObject({ code: "cancelled" });
    expect(await run("count")).toBe(1);
    const last = await looping();
    await worker.close({ timeout: 0 });
    expect(await queue.getJob(last.id)).toMatchObject({ state: "pending", failures: 0 });
  });

  it("fails only the job that crashes it, and records why", async () => {
    const file = writeModule(HANDLERS);
    const { queue, run, fail } = sandboxed(file, { sandbox: { mode, heapLimitMb: 32 }, concurrency: 2 });
    const neighbour = run("waits", `${file}.go`);
    for (const [name, reason] of Object.entries({ exits: "code 3", floats: "stray", leaks: "out of memory" })) {
      expect(await fail(name)).toMatchObject({ code: "sandbox_crashed" });
      expect((await queue.getJobs("dead")).find((job) => job.name === name)?.lastError).toContain(reason);
    }
    writeFileSync(`${file}.go`, "");
    expect(await neighbour).toBe(1);
  });

  it.each(["leavesTimer", "leavesPromise"])("does not fail a job for an earlier job's error: %s", async (name) => {
    const { run, logs } = sandboxed(writeModule(HANDLERS), { sandbox: mode });
    await run(name);
    expect(await run("follows")).toBe(1);
    expect(logs).toEqual([expect.stringContaining("leftover")]);
  });

  it("charges no job if the module crashes right after loading", async () => {
    const file = writeModule(`import { existsSync } from "node:fs";
      setInterval(() => { if (existsSync(import.meta.filename + ".go")) throw new Error("no database"); }, 5);
      export default () => new Promise(() => {});`);
    const { queue, worker, logs } = sandboxed(file, { sandbox: mode });
    await worker.waitUntilReady();
    writeFileSync(`${file}.go`, "");
    await expect.poll(() => logs.join(), POLL).toContain("no database");
    const { id } = await queue.add("any", {});
    await expect.poll(() => queue.getJob(id), POLL).toMatchObject({ state: "scheduled", failures: 0 });
  });

  it("keeps the last progress and every log line of a loop that never awaits them", async () => {
    const options = { sandbox: { mode, heapLimitMb: 32 }, removeOnComplete: false };
    const { queue, worker } = sandboxed(writeModule(HANDLERS), options);
    const ended = new Promise((resolve) => worker.once("completed", resolve).once("failed", resolve));
    const job = await queue.add("reports", {}, { keepLogs: 500 });
    await ended;
    expect(await queue.getJob(job.id)).toMatchObject({ state: "completed", progress: 1e6 });
    expect(await job.getLogs()).toEqual(Array.from({ length: 500 }, (_, n) => String(n + 1)));
  });

  it("is reused, and recycled by job count and by memory", async () => {
    const { run } = sandboxed(writeModule(HANDLERS), { sandbox: { mode, recycleAfterJobs: 3, recycleAboveMb: 190 } });
    const counts = [];
    for (const name of ["count", "count", "count", "count", "grows", "count"]) counts.push(await run(name));
    expect(counts).toEqual([1, 2, 3, 1, undefined, 1]);
  });

  it.each([
    ["does not exist", ""],
    ["Unexpected", "export default ("],
    ["handler.mjs:2)", "\nexport default (;"],
    ["handler.mjs:3)", "\n\nJSON.parse('');"],
    ["no default export", "export const handler = () => {};"],
    ["exited with code 2", "process.exit(2);"],
    ["no config", `Promise.reject(new Error("no config")); export default () => {};`],
    [
      "cannot start a sandboxed",
      `import { Worker } from "echomq"; new Worker("q", "other.js", { sandbox: "thread" });`,
    ],
    ["startTimeout", "for (;;);"],
  ])("reports one error at startup and claims nothing: %s", async (reason, source) => {
    const file = writeModule(source);
    if (source === "") rmSync(file);
    const startTimeout = reason === "startTimeout" ? 200 : 60_000;
    const { queue, worker, logs } = sandboxed(file, { sandbox: { mode, startTimeout } });
    const { id } = await queue.add("any", {});
    await expect(worker.waitUntilReady()).rejects.toMatchObject({ code: "invalid_handler" });
    await worker.run();
    expect(logs).toEqual([expect.stringContaining(reason)]);
    expect(await queue.getJob(id)).toMatchObject({ state: "pending", attempts: 0 });
  });

  it("delays jobs without using an attempt if the module breaks later", async () => {
    const file = writeModule(HANDLERS);
    const { queue, run, logs } = sandboxed(file, { sandbox: { mode, recycleAfterJobs: 1 } });
    await run("count");
    rmSync(file);
    for (const job of [await queue.add("count", {}), await queue.add("count", {})]) {
      await expect.poll(() => queue.getJob(job.id), POLL).toMatchObject({ state: "scheduled", failures: 0 });
    }
    expect(logs).toEqual([expect.stringContaining("does not exist")]);
  });

  it("runs its exit listeners before close resolves", async () => {
    const source = `process.on("exit", () => require("fs").rmSync(__filename)); module.exports = () => 1;`;
    const file = writeModule(source, "handler.cjs");
    const { worker, run } = sandboxed(file, { sandbox: mode });
    expect(await run("any")).toBe(1);
    await worker.close();
    expect(existsSync(file)).toBe(false);
  });
});
