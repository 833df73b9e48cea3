/** Declared limits come back with a server that was empty, and only then. */

import { expect, it, onTestFinished } from "vitest";
import { startFaultProxy } from "../../../support/server/fault-proxy.ts";
import { ownServer } from "../connection/everyday-use.ts";
import { startLimitedWorker } from "./restored-limits.ts";

it("restores them after an empty restart, but not after one that kept the data", async () => {
  const server = await ownServer();
  const { queue, limitAtNextJob, survive } = await startLimitedWorker(server.url);
  await survive(() => server.restart());
  expect(await limitAtNextJob()).toBe(2);
  await queue.setLimits({ concurrency: null });
  await survive(() => server.command("SAVE").then(() => server.restart()));
  expect(await limitAtNextJob()).toBeUndefined();
});

it("restores them although another worker has registered first", async () => {
  const server = await ownServer();
  const proxy = await startFaultProxy({ path: server.socketPath });
  onTestFinished(() => proxy.close());
  const { limitAtNextJob, survive } = await startLimitedWorker(proxy.url, { operatorUrl: server.url });
  await survive(async () => {
    const refusal = proxy.inject({ does: "refuse" });
    await server.restart();
    await server.command("HSET", "emq:{calls}:workers", "pruned", "1");
    refusal.lift();
  });
  expect(await limitAtNextJob()).toBe(2);
});
