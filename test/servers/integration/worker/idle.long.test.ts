/** What a worker costs a server while there is nothing to do. */

import { describe, expect, it, onTestFinished } from "vitest";
import { Worker } from "../../../../src/index.ts";
import { ValkeyEngine } from "../../../../src/storage/valkey/valkey-engine.ts";
import { startFaultProxy } from "../../../support/server/fault-proxy.ts";
import { nativeModule, whyNoNative } from "../../../support/server/native-module.ts";
import { useServer } from "../../../support/server/use-server.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { until } from "../../../support/until.ts";
import { pause, portsOff, WorkerSetup } from "./setup-worker.ts";

/** The interval between pings on each socket, in ms. */
const PING_MS = 5000;

/** What the clients have sent, by the server's own count: transitions, blocking waits and sockets. */
async function sentTo({ server }: WorkerSetup) {
  const stats = String(await server.command("INFO", "commandstats"));
  const callsOf = (pattern: RegExp): number =>
    [...stats.matchAll(pattern)].reduce((sum, [, calls]) => sum + Number(calls), 0);
  const lines = String(await server.command("CLIENT", "LIST")).split("\n");
  const sockets = lines.filter((line) => line.includes("lib-name=") && !line.includes("cmd=client|list"));
  return {
    acts: callsOf(/cmdstat_(?:evalsha|eval|emq\.[a-z]+):calls=(\d+)/g),
    parks: callsOf(/cmdstat_blpop:calls=(\d+)/g),
    sockets: sockets.length,
  };
}

const why = whyNoNative();

describe.each([
  { form: "scripts", args: [], lack: undefined },
  { form: "the native module", args: ["--loadmodule", nativeModule()], lack: why },
])("an idle worker using $form", ({ args, lack }) => {
  const server = lack === undefined ? useServer({ args }) : undefined;

  it.skipIf(lack)(
    withReason("sends one poll per heartbeat and one blocking wait in fifteen, whatever is scheduled", lack),
    async () => {
      if (server === undefined) throw new Error(lack);
      const test = new WorkerSetup(server(), "idle");
      await test.queue.addBulk(
        Array.from({ length: 200 }, (_, at) => ({ name: "later", data: {}, opts: { delay: 3_600_000 + at } })),
      );
      const beatMs = 200;
      // The server's own count would include the calls that a transition makes.
      const proxy = await startFaultProxy({ path: server().socketPath });
      onTestFinished(() => proxy.close());
      const commandCount = () => proxy.links().reduce((sum, link) => sum + link.commandCount, 0);
      const engine = new ValkeyEngine({ connection: proxy.url, ports: portsOff(0), commandTimeoutMs: 30_000, beatMs });
      onTestFinished(() => engine.close());
      const worker = new Worker(test.name, () => {}, { connection: engine, heartbeatInterval: beatMs });
      onTestFinished(() => worker.close({ timeout: 0 }));
      await worker.waitUntilReady();
      await until(() => worker.health().lastReplyAt !== undefined, "the worker got no reply");
      await pause(1000);
      const startedAt = performance.now();
      const commandsBefore = commandCount();
      const before = await sentTo(test);
      await pause(4000);
      const after = await sentTo(test);
      const commands = commandCount() - commandsBefore;
      const elapsedMs = performance.now() - startedAt;
      const heartbeats = elapsedMs / beatMs;
      const [acts, parks] = [after.acts - before.acts, after.parks - before.parks];
      console.log(
        `${heartbeats.toFixed(1)} heartbeats: ${acts} transitions, ${parks} blocking waits, ${commands} commands`,
      );
      expect(acts).toBeGreaterThan(1);
      // A late command can be followed by a punctual one, and the interval's edges can add one.
      expect(acts).toBeLessThanOrEqual(heartbeats + 3);
      expect(parks).toBeLessThanOrEqual(heartbeats / 15 + 2);
      // No socket is opened meanwhile, and nothing else is sent but pings.
      expect(after.sockets).toBe(before.sockets);
      // One command may have passed the proxy just before counting began.
      expect(commands + 1).toBeGreaterThanOrEqual(acts + parks);
      // Every second poll also checks for a flush.
      const others = commands - Math.ceil(acts / 2);
      expect(others).toBeLessThanOrEqual(1.2 * heartbeats + 5 + after.sockets * (elapsedMs / PING_MS + 1));
    },
  );
});

describe("an idle worker", () => {
  const server = useServer();

  it("finds jobs from a producer that sends no wake-up signal, by claim and by sweep", async () => {
    const test = new WorkerSetup(server(), "foreign");
    const ran: string[] = [];
    const worker = test.worker((job) => void ran.push(job.id), { heartbeatInterval: 200 });
    await until(() => worker.health().lastReplyAt !== undefined, "the worker got no reply");
    const ids = (
      await test.queue.addBulk(Array.from({ length: 6 }, () => ({ name: "a", data: {}, opts: { delay: 9e5 } })))
    ).map(({ id }) => id);
    for (const id of ids) await test.jobs.removeJob(test.name, id);
    for (const [at, id] of ids.entries()) {
      await test.jobs.enqueue(test.name, id, "{}");
      await until(() => ran.length > at, `job ${at} did not run`);
    }
    expect(ran).toEqual(ids);
  });
});
