/** Real processes that get a signal: it puts running jobs back unless something else handles it. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { Queue } from "../../../../src/index.ts";
import { root } from "../../../project/tidy/repository.ts";
import { AS_PROCESS_ONE, innerPid, whyNoProcessOne } from "../../../support/process-one.ts";
import { freePort } from "../../../support/server/start-server.ts";
import { useServer } from "../../../support/server/use-server.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { tempFolder } from "../../../support/temp-folder.ts";
import { until } from "../../../support/until.ts";

const server = useServer();

/** Its calls would throw if they learned that the job is back in the queue. */
const HANDLER = `import { writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
export const say = (line) => void writeSync(1, line + "\\n");
export default async function busy(job, { signal, output }) {
  say("started");
  try {
    for (;;) await Promise.all([job.updateProgress(1), output("text"), sleep(1, 0, { signal })]);
  } finally {
    say("refund");
  }
}`;

const PRELUDE = `import { setTimeout as sleep } from "node:timers/promises";
import { BatchWorker, Worker } from "echomq";
import busy, { say } from "./handler.mjs";
const name = process.env.QUEUE;
`;

const BACK = { state: "pending", failures: 0, crashes: 0 };

let queues = 0;

/** Adds the jobs, and starts a program. */
async function start(source: string, { jobs = 1, url = server().url, isProcessOne = false } = {}) {
  const name = `signals-${++queues}`;
  const ids: string[] = [];
  for (let count = 0; count < jobs; count++) {
    await using queue = new Queue(name, { connection: url });
    ids.push((await queue.add("job", 0, { removeOnComplete: false })).id);
  }
  const cwd = tempFolder();
  mkdirSync(join(cwd, "node_modules"));
  symlinkSync(root, join(cwd, "node_modules/echomq"));
  writeFileSync(join(cwd, "handler.mjs"), HANDLER);
  writeFileSync(join(cwd, "main.mjs"), PRELUDE + source);
  const [command, ...args] = [...(isProcessOne ? ["unshare", ...AS_PROCESS_ONE] : []), process.execPath];
  const env = { ...process.env, ECHOMQ_URL: url, QUEUE: name };
  const child = spawn(command, [...args, "main.mjs"], { cwd, env, stdio: ["ignore", "pipe", "ignore"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  const closed = once(child, "close");
  let output = "";
  child.stdout.on("data", (text) => (output += String(text)));
  const lines = () => output.split("\n").slice(0, -1);
  return {
    /** Sends the signal once the program has printed this many lines, and waits for its end. */
    async stop(signal: NodeJS.Signals, count = 1) {
      await until(() => lines().length >= count);
      process.kill(isProcessOne ? innerPid(child) : child.pid!, signal);
      const [code, killedBy] = (await closed) as [number | null, string | null];
      return { end: killedBy ?? code, lines: lines() };
    },
    printed: () => until(() => lines().length > 0),
    async jobs() {
      await using queue = new Queue(name, { connection: url });
      return await Promise.all(ids.map((id) => queue.getJob(id)));
    },
  };
}

describe("a signal that nothing handles", { timeout: 120_000 }, () => {
  it.each([
    ["SIGTERM", "await new Worker(name, busy).run(); say('closed');"],
    ["SIGINT", "new BatchWorker(name, ([job], context) => busy(job, context.of(job)), { minSize: 1, maxSize: 1 });"],
    ["SIGTERM", "new Worker(name, new URL('handler.mjs', import.meta.url), { sandbox: 'process' });"],
    ["SIGINT", "new Worker(name, new URL('handler.mjs', import.meta.url), { sandbox: 'thread' });"],
  ] as const)("%s puts back the job of %s", async (signal, source) => {
    const program = await start(source);
    expect(await program.stop(signal)).toEqual({ end: signal, lines: ["started"] });
    expect(await program.jobs()).toMatchObject([BACK]);
  });

  it("reaches the workers of both copies of the package", async () => {
    const source = `const other = await import(${JSON.stringify(join(root, "dist/index.js"))});
      if (other.Worker === Worker) throw new Error("This is the same copy");
      for (const Class of [Worker, other.Worker, Worker]) new Class(name, busy);`;
    const program = await start(source, { jobs: 3 });
    expect(await program.stop("SIGTERM", 3)).toEqual({ end: "SIGTERM", lines: Array(3).fill("started") });
    expect(await program.jobs()).toMatchObject([BACK, BACK, BACK]);
  });

  it("leaves a folder with its job put back", async () => {
    const program = await start("new Worker(name, busy);", { url: `file:${tempFolder()}` });
    expect(await program.stop("SIGTERM")).toEqual({ end: "SIGTERM", lines: ["started"] });
    expect(await program.jobs()).toMatchObject([BACK]);
  });

  it("completes a job that blocks the event loop for longer, and ignores a forwarded copy", async () => {
    const program = await start(`const worker = new Worker(name, async () => {
      say("started");
      while (worker.isRunning()) await sleep(1);
      process.kill(process.pid, "SIGTERM");
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2000);
    });`);
    expect((await program.stop("SIGTERM")).end).toBe("SIGTERM");
    expect(await program.jobs()).toMatchObject([{ state: "completed" }]);
  });

  it("ends the process although the server does not answer", async () => {
    const program = await start("new Worker(name, busy);");
    await program.printed();
    await server().command("CLIENT", "PAUSE", "3600000", "WRITE");
    onTestFinished(async () => void (await server().command("CLIENT", "UNPAUSE")));
    expect(await program.stop("SIGTERM")).toEqual({ end: "SIGTERM", lines: ["started"] });
  });

  const reason = whyNoProcessOne();
  describe.skipIf(reason)(withReason("in process 1", reason), () => {
    it.each([
      ["SIGTERM", 143],
      ["SIGINT", 130],
    ] as const)("%s puts the job back, and the exit code is %i", async (signal, end) => {
      const program = await start("new Worker(name, busy); say(process.pid);", { isProcessOne: true });
      expect(await program.stop(signal, 2)).toEqual({ end, lines: ["1", "started"] });
      expect(await program.jobs()).toMatchObject([BACK]);
    });

    it("ends a worker that has never reached its server", async () => {
      const url = `valkey://127.0.0.1:${await freePort()}`;
      const program = await start("new Worker(name, busy); say('waiting');", { jobs: 0, url, isProcessOne: true });
      expect((await program.stop("SIGTERM")).end).toBe(143);
    });
  });
});

describe("a signal that something else handles", { timeout: 120_000 }, () => {
  it.each(["on", "once", "prependOnceListener"])("is left to a listener that was added with %s", async (method) => {
    const program = await start(`const worker = new Worker(name, busy);
      process.${method}("SIGTERM", () => void sleep(2000).then(() => (say(worker.isRunning()), process.exit(7))));`);
    expect(await program.stop("SIGTERM")).toEqual({ end: 7, lines: ["started", "true"] });
  });

  it("is left to a listener that the program reaches with process.emit", async () => {
    const program = await start(`const worker = new Worker(name, busy);
      process.on("SIGINT", () => void sleep(2000).then(() => (say(worker.isRunning()), process.exit(7))));
      process.on("SIGTERM", () => process.emit("SIGINT"));`);
    expect(await program.stop("SIGTERM")).toEqual({ end: 7, lines: ["started", "true"] });
  });

  it("is not what process.emit sends to no listener", async () => {
    const program = await start(`const worker = new Worker(name, busy);
      await new Promise((resolve) => worker.once("active", resolve));
      process.emit("SIGTERM");
      await sleep(10);
      say(worker.isRunning());`);
    expect(await program.stop("SIGTERM", 2)).toEqual({ end: "SIGTERM", lines: ["started", "true"] });
    expect(await program.jobs()).toMatchObject([BACK]);
  });

  it("ends the process at once when that listener raises it again, as it would without a worker", async () => {
    const program = await start(`new Worker(name, busy);
      process.on("SIGTERM", function last() {
        if (process.listenerCount("SIGTERM") === 1) process.off("SIGTERM", last).kill(process.pid, "SIGTERM");
      });`);
    expect(await program.stop("SIGTERM")).toEqual({ end: "SIGTERM", lines: ["started"] });
    expect(await program.jobs()).toMatchObject([{ state: "active" }]);
  });

  it("has no listener of EchoMQ once the workers have closed", async () => {
    const source = `const worker = new Worker(name, busy);
      say(process.listenerCount("SIGTERM"));
      await worker.close();
      say(process.listenerCount("SIGTERM") + process.listenerCount("SIGINT"));
      await sleep(3_600_000);`;
    const program = await start(source, { jobs: 0 });
    expect(await program.stop("SIGTERM", 2)).toEqual({ end: "SIGTERM", lines: ["1", "0"] });
  });
});
