/** Real processes with default settings block their event loops, on each kind of server. */

import { fork } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createInterface } from "node:readline";
import { Queue } from "echomq";
import { afterAll, beforeAll, describe, it, type TestContext, vi } from "vitest";
import { nativeModule, whyNoNative } from "../../support/server/native-module.ts";
import { startCluster } from "../../support/server/start-cluster.ts";
import { startSentinel } from "../../support/server/start-sentinel.ts";
import { startServer } from "../../support/server/start-server.ts";
import { withReason } from "../../support/skip-reason.ts";
import { until } from "../../support/until.ts";

vi.setConfig({ testTimeout: 240_000, hookTimeout: 120_000 });

function run({ onTestFinished }: TestContext, args: string[], execArgv: string[] = []) {
  const child = fork(new URL("stalling-child.mjs", import.meta.url), args, { execArgv, silent: true });
  onTestFinished(() => void child.kill("SIGKILL"));
  const lines: string[] = [];
  for (const input of [child.stdout, child.stderr]) createInterface({ input }).on("line", (line) => lines.push(line));
  const ended = once(child, "close").then(() => lines);
  return { child, lines, ended };
}

function openQueue({ onTestFinished }: TestContext, name: string, connection: string) {
  const queue = new Queue(name, { connection });
  onTestFinished(() => queue.close());
  return queue;
}

async function sentinel() {
  const set = await startSentinel({ downAfterMs: 30_000 });
  const places = set.sentinels.map(({ port }) => `127.0.0.1:${port}`);
  return { ...set, url: `valkey-sentinel://${places.join(",")}/${set.name}` };
}

const withoutWarnings = (lines: string[]) => lines.filter((line) => !line.startsWith("warning: "));

const DEPLOYMENTS = {
  "a standalone server": () => startServer({ tcp: true }),
  Cluster: () => startCluster({ hasReplicas: false }),
  Sentinel: sentinel,
  "the native module": () => startServer({ tcp: true, args: ["--loadmodule", nativeModule()] }),
};

for (const [title, start] of Object.entries(DEPLOYMENTS)) {
  const whyNot = title === "the native module" && whyNoNative();
  describe.skipIf(whyNot).concurrent(withReason(`on ${title}`, whyNot), () => {
    let server: { url: string; stop(): Promise<void> };
    beforeAll(async () => {
      server = await start();
    });
    afterAll(() => server.stop());

    it.for([1, 2])("a render of 36 s completes, and the log names the cause, on %i workers", async (count, context) => {
      const name = `render-${count}`;
      const workers = Array.from({ length: count }, () => run(context, ["render", server.url, name]));
      const queue = openQueue(context, name, server.url);
      await until(async () => (await queue.workers()).length === count);
      await queue.addAndWait("report", {}, { timeout: "200s" });
      const lines = workers.flatMap((worker) => worker.lines);
      const times = (event: string) => lines.filter((line) => line === event).length;
      context.expect(times("rendering")).toBeLessThanOrEqual(count);
      context.expect(times("uploaded")).toBe(1);
      context.expect(lines.join("\n")).toMatch(/event loop was blocked.* about \d\d s\. Running jobs: "report"/);
    });

    it("shipments that were confirmed during a block are neither repeated nor refunded", async (context) => {
      const carrier = createServer((_request, response) => {
        response.flushHeaders();
        setTimeout(() => response.end("shipped"), 2000);
      }).listen(0, "127.0.0.1");
      context.onTestFinished(() => void carrier.close());
      await once(carrier, "listening");
      const address = `http://127.0.0.1:${(carrier.address() as AddressInfo).port}`;
      const lines = await run(context, ["shipments", server.url, "shop", address]).ended;
      context.expect(withoutWarnings(lines)).toEqual(Array.from({ length: 5 }, () => "shipped"));
    });

    it.for(["boot", "slowBoot"])(
      "the blocks of %s fail no call, and the log blames no server",
      async (name, context) => {
        context.expect(await run(context, [name, server.url, name]).ended).toEqual(["stored"]);
      },
    );

    it.for([12_000, 50_000])("an outbox relay that is blocked for %i ms adds each job once", async (ms, context) => {
      const lines = await run(context, ["outbox", server.url, `outbox-${ms}`, String(ms)]).ended;
      const { pending } = await openQueue(context, `outbox-${ms}`, server.url).getJobCounts();
      context.expect(pending, lines.join("\n")).toBe(20);
      // After 45 s, a call fails and the relay tries again.
      if (ms < 45_000) context.expect(lines).toEqual([]);
    });
  });
}

it.concurrent("a job that runs out of memory does not kill a job of another queue", async (context) => {
  const server = await startServer();
  context.onTestFinished(() => server.stop());
  const add = (name: string) => openQueue(context, name, server.url).add("job", {}, { removeOnComplete: false });
  const jobs = [await add("media-images"), await add("media-mail")];
  const states = () => Promise.all(jobs.map((job) => job.getState()));
  let application: ReturnType<typeof run> | undefined;
  await until(async () => {
    if (application?.child.connected !== true)
      application = run(context, ["media", server.url, "media"], ["--max-old-space-size=60"]);
    return (await states()).every((state) => state === "dead" || state === "completed");
  });
  context.expect(await states()).toEqual(["dead", "completed"]);
});

it("a producer that is blocked across a planned failover adds to the new primary", async (context) => {
  const { url, name, sentinels, replica, stop } = await sentinel();
  context.onTestFinished(stop);
  const { child, lines, ended } = run(context, ["producer", url, "orders"]);
  const stored = () => replica.command("ZCARD", "emq:{orders}:pending");
  await until(async () => (await stored()) === 1);
  for (const each of sentinels)
    await until(async () => String(await each.command("CLIENT", "LIST")).includes(" sub=5 "));
  child.send("block");
  await until(() => lines.includes("blocking"));
  await until(async () => (await sentinels.at(-1)?.command("SENTINEL", "FAILOVER", name).catch(String)) === "OK");
  await until(async () => String(await replica.command("ROLE").catch(String)).startsWith("master"));
  child.stdin?.end();
  context.expect(withoutWarnings(await ended)).toEqual(["blocking"]);
  context.expect(await stored()).toBe(2);
});
