/** A sandboxed job's timeout measures its own handler, not a stall of its sandbox or of its worker. */

import { existsSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import { until } from "../../../support/until.ts";
import { MODES, sandboxed, writeModule } from "./sandboxed.ts";

/** The handlers return at once, so this is ample on a busy machine too. */
const TIMEOUT_MS = 3000;

/** The handlers and the tests signal each other with files beside the module. */
const HANDLERS = `
import { existsSync, writeFileSync } from "node:fs";
const has = (name) => existsSync(import.meta.filename + "." + name);
const mark = (name) => writeFileSync(import.meta.filename + "." + name, "");
const blockUntil = (name) => { while (!has(name)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5); };
export default {
  quick: (job) => job.attempt,
  leavesWork() { setInterval(() => { if (has("block")) { mark("blocked"); blockUntil("go"); } }, 5).unref(); },
  async waits(job) {
    await job.log("started");
    mark("started");
    blockUntil("go");
    setImmediate(() => setImmediate(() => mark("reported")));
    return job.attempt;
  },
};`;

const block = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

describe.each(MODES)("a sandbox %s", (mode) => {
  async function blockedByEarlierJob(options: { startTimeout?: number } = {}) {
    const file = writeModule(HANDLERS);
    const { queue, run, logs } = sandboxed(file, { sandbox: { mode, ...options }, timeout: TIMEOUT_MS });
    await run("leavesWork");
    writeFileSync(`${file}.block`, "");
    await until(() => existsSync(`${file}.blocked`));
    return { file, queue, run, logs };
  }

  it("starts a job's timeout only when work that an earlier job left behind lets it run", async () => {
    const { file, queue, run } = await blockedByEarlierJob();
    const result = run("quick");
    await until(async () => (await queue.getJobCounts("active")).active === 1);
    await sleep(TIMEOUT_MS + 100);
    writeFileSync(`${file}.go`, "");
    expect(await result).toBe(1);
  });

  it("is replaced if that work outlasts startTimeout, and the job keeps its attempt", async () => {
    const { run, logs } = await blockedByEarlierJob({ startTimeout: 15_000 });
    expect(await run("quick")).toBe(1);
    expect(logs).toEqual([expect.stringContaining("did not start its next job")]);
  });

  it("completes a job that returned in time while its worker's event loop was blocked", async () => {
    const file = writeModule(HANDLERS);
    const result = sandboxed(file, { sandbox: mode, timeout: TIMEOUT_MS }).run("waits");
    await until(() => existsSync(`${file}.started`));
    // After this phase of the event loop, timers run before messages are read.
    setImmediate(() => {
      writeFileSync(`${file}.go`, "");
      block(TIMEOUT_MS);
      for (let tries = 0; tries < 10_000 && !existsSync(`${file}.reported`); tries++) block(5);
    });
    expect(await result).toBe(1);
  });
});
