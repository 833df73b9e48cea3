/** Many queues in one process and large jobs, on a real server: sockets, commands and memory are counted. */

import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import { describe, expect, it, onTestFinished } from "vitest";
import { Queue, Worker } from "../../../../src/index.ts";
import { QUEUES_PER_GROUP } from "../../../../src/storage/valkey/blocking/wake-groups.ts";
import { useServer } from "../../../support/server/use-server.ts";
import { until } from "../../../support/until.ts";
import { pause, WorkerSetup } from "./setup-worker.ts";

const server = useServer();
/** Groups of a thousand queues. */
const GROUPS = Math.ceil(1000 / QUEUES_PER_GROUP);
/** The minimum traffic for a group's blocking wait. */
const PARK_BYTES = 600;
const JOBS = 200;

const large = fileURLToPath(new URL("large-child.mjs", import.meta.url));

/** What the server counts, of all clients together. */
async function counted() {
  const text = String(await server().command("INFO", "all"));
  const numberOf = (pattern: string): number => Number(new RegExp(`${pattern}(\\d+)`).exec(text)?.[1] ?? 0);
  return {
    sockets: numberOf("connected_clients:"),
    acts: numberOf("cmdstat_evalsha:calls=") + numberOf("cmdstat_eval:calls="),
    parks: numberOf("cmdstat_blpop:calls="),
    received: numberOf("total_net_input_bytes:"),
  };
}

describe("a thousand queues in one process", () => {
  it("share two sockets plus a blocking one per group, and each send one command per heartbeat", async () => {
    const setup = new WorkerSetup(server(), "unused");
    await setup.queue.waitUntilReady();
    const { sockets } = await counted();
    const engine = setup.openEngine();
    const names = Array.from({ length: 1000 }, (_, at) => `queue-${at}`);
    const ran: string[] = [];
    const workers = names.map(
      (name) => new Worker(name, () => void ran.push(name), { connection: engine, heartbeatInterval: 1000 }),
    );
    await until(() => workers.every((worker) => worker.health().lastReplyAt !== undefined), "some never asked");
    await pause(1000);
    const before = await counted();
    expect(before.sockets - sockets).toBe(2 + GROUPS);
    const startedAt = performance.now();
    await pause(3000);
    const after = await counted();
    // The heartbeat interval is 1 s. A late command can be followed by a punctual one, and the interval's edges can add
    // one.
    const heartbeats = (performance.now() - startedAt) / 1000 + 2;
    console.log(
      `acts ${after.acts - before.acts}, parks ${after.parks - before.parks} in ${heartbeats.toFixed(1)} beats`,
    );
    expect(after.acts - before.acts).toBeGreaterThan(1000);
    expect(after.acts - before.acts).toBeLessThanOrEqual(heartbeats * 1000);
    expect(after.parks - before.parks).toBeLessThanOrEqual((heartbeats / 5 + 1) * GROUPS);
    // One job wakes its own worker only.
    const queues = names.slice(0, JOBS).map((name) => new Queue(name, { connection: setup.engine }));
    const addedAt = performance.now();
    for (const [at, queue] of queues.entries()) {
      await queue.add("job", {});
      await until(() => ran.length === at + 1, `the job of ${queue.name} did not run`);
    }
    expect(ran).toEqual(names.slice(0, JOBS));
    // A park names the lists of one group, so a job costs no more bytes than in a process with that many queues.
    const spent = await counted();
    const idleHeartbeats = (performance.now() - addedAt) / 1000 + 2;
    const idleParks = (idleHeartbeats / 5) * GROUPS;
    const parks = spent.parks - after.parks - idleParks;
    // A job takes three calls. The others are polls, whose number depends on the machine's load.
    const pollBytes = (after.received - before.received) / (after.acts - before.acts);
    const polls = Math.min(spent.acts - after.acts - 3 * JOBS, idleHeartbeats * 1000);
    const bytes = spent.received - after.received - polls * pollBytes - idleParks * PARK_BYTES;
    console.log(`a job: ${(parks / JOBS).toFixed(1)} parks and ${Math.round(bytes / JOBS)} bytes beside the beats`);
    expect(parks).toBeLessThanOrEqual(3 * JOBS);
    expect(bytes).toBeLessThanOrEqual(4096 * JOBS);
    await Promise.all([...workers, ...queues].map((each) => each.close({ timeout: 0 })));
    await engine.close();
    await until(async () => (await counted()).sockets === sockets, "sockets were left");
  });
});

describe("jobs of 1 MiB", () => {
  it("pass through a heap smaller than half their total, because adds apply backpressure", async () => {
    const jobs = 200;
    const pendingMax = 8;
    const heap = ["--max-old-space-size=96", large, server().url, "large", String(jobs), String(pendingMax)];
    const child = spawn(process.execPath, heap, { stdio: ["ignore", "pipe", "ignore"] });
    let messages = "";
    child.stdout.on("data", (bytes: Buffer) => {
      messages += String(bytes);
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    const code = await new Promise((resolve) => child.once("close", resolve));
    expect(code).toBe(0);
    const [word, runs, waits, ids] = messages.trim().split(" ");
    expect([word, runs, ids]).toEqual(["done", String(jobs), String(jobs)]);
    expect(Number(waits)).toBeGreaterThan(0);
  });
});
