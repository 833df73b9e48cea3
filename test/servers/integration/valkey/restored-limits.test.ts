/** Declared limits come back with a server that was empty, and only then. */

import { expect, it, onTestFinished } from "vitest";
import { startFaultProxy } from "../../../support/server/fault-proxy.ts";
import { until } from "../../../support/until.ts";
import { ownServer } from "../connection/everyday-use.ts";
import { startLimitedWorker } from "./restored-limits.ts";

it("restores them after an empty restart, but not after one that kept the data", { tags: "slow" }, async () => {
  const server = await ownServer();
  const { queue, limitAtNextJob, survive } = await startLimitedWorker(server.url);
  await survive(() => server.restart());
  expect(await limitAtNextJob()).toBe(2);
  await queue.setLimits({ concurrency: null });
  await survive(() => server.command("SAVE").then(() => server.restart()));
  expect(await limitAtNextJob()).toBeUndefined();
});

it("restores them although another worker has registered first", { tags: "slow" }, async () => {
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

it("restores them before a claim that was waiting to be sent when the connection broke", { tags: "slow" }, async () => {
  const server = await ownServer();
  const proxy = await startFaultProxy({ path: server.socketPath });
  onTestFinished(() => proxy.close());
  const { queue, limitsSeen, survive } = await startLimitedWorker(proxy.url, { operatorUrl: server.url });
  // The engine keeps a claim that a busy server has rejected, and sends it again after a growing delay.
  const busy = proxy.inject({ does: "reply-error", error: "BUSY running a script", to: { script: ["TURN"] } });
  await queue.add("call", {});
  await until(() => busy.struck > 0);
  await survive(async () => {
    const refusal = proxy.inject({ does: "refuse" });
    await server.restart();
    await queue.add("call", {});
    busy.lift();
    refusal.lift();
  });
  await until(() => limitsSeen.length === 2);
  expect(limitsSeen).toEqual([2, 2]);
});
