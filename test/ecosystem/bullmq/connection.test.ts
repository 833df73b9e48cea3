/** Connection options and shared clients. */

import { createIORedisClient } from "bullmq";
import { Valkey } from "iovalkey";
import { expect, it, onTestFinished, vi } from "vitest";
import { closeIfDuplicate, connectionOf, withTimeouts } from "../../../src/integrations/bullmq/connection-options.ts";
import { createBackend } from "../../../src/integrations/bullmq/index.ts";
import { nodePorts } from "../../../src/runtime/platform/node-ports.ts";
import { startFaultProxy } from "../../support/server/fault-proxy.ts";
import { useServer } from "../../support/server/use-server.ts";
import { until } from "../../support/until.ts";
import { Application, connectionTo } from "./application.ts";

const server = useServer({ tcp: true });

function open(prefix: string, connection: object): Application {
  const app = new Application(createBackend(), { prefix, connection });
  onTestFinished(() => app.close());
  return app;
}

async function openProxy() {
  const proxy = await startFaultProxy({ port: connectionTo(server()).port });
  onTestFinished(() => proxy.close());
  return proxy;
}

function sharedClient(target: { readonly port: number | undefined }): Valkey {
  const client = new Valkey(connectionTo(target));
  onTestFinished(() => client.disconnect());
  return client;
}

it("translates ioredis options and clients", () => {
  const client = { duplicate: () => client, options: { host: "a", port: "7000", db: 2, password: null, name: null } };
  expect(connectionOf(client)).toEqual({ host: "a", port: 7000, db: 2 });
  const cluster = {
    ...client,
    isCluster: true,
    startupNodes: ["b:7001"],
    options: { redisOptions: { password: "p" } },
  };
  expect(connectionOf(cluster)).toEqual({ cluster: [{ host: "b", port: 7001 }], password: "p" });
  expect(() => connectionOf({ host: "a", keyPrefix: "p" })).toThrow("keyPrefix");
});

it.each([
  [{ enableOfflineQueue: false }, "fail"],
  [{ enableOfflineQueue: false, redisOptions: { enableOfflineQueue: true } }, "fail"],
  [{ redisOptions: { enableOfflineQueue: false } }, "fail"],
  [{ enableOfflineQueue: true, redisOptions: { enableOfflineQueue: false } }, undefined],
])("a cluster client with %j has offline: %s", (options, offline) => {
  const cluster = { duplicate: () => cluster, isCluster: true, startupNodes: ["b:7001"], options };
  expect(connectionOf(cluster)).toEqual({ cluster: [{ host: "b", port: 7001 }], offline });
});

it.each([
  [{}, 120_000],
  [{ maxRetriesPerRequest: null }, 120_000],
  [{ maxRetriesPerRequest: 0 }, 5000],
  [{ maxRetriesPerRequest: 3 }, 15_000],
  [{ maxRetriesPerRequest: 1000 }, 120_000],
  [{ maxRetriesPerRequest: 3, commandTimeout: 700 }, 700],
  [{ url: "redis://a?commandTimeoutMs=700" }, 700],
])("gives a producer with %j a timeout of %i ms", (options, commandTimeoutMs) => {
  expect(withTimeouts(connectionOf(options), { isWorker: false })).toMatchObject({ commandTimeoutMs });
});

it("does not let a worker's calls fail fast", () => {
  const connection = connectionOf({ host: "a", commandTimeout: 700, enableOfflineQueue: false });
  expect(withTimeouts(connection, { isWorker: true })).toEqual({ host: "a", port: 6379, commandTimeoutMs: 120_000 });
});

it("holds the first calls until it has connected, even without an offline queue", async () => {
  const { queue } = open("first", { ...connectionTo(server()), enableOfflineQueue: false });
  const [one, two] = await Promise.all([queue.add("a", {}), queue.add("b", {}), queue.setGlobalConcurrency(1)]);
  expect([one.id, two.id, await queue.getGlobalConcurrency()]).toEqual(["1", "2", 1]);
});

it("stores jobs in the database of a shared client's options, as released, and warns of select()", async () => {
  const warn = vi.spyOn(nodePorts().logger, "warn").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  // Connections that earlier test files left in this thread use the same logger.
  const codes = () => warn.mock.calls.flatMap(([, fields]) => String(fields?.["code"]).match(/^bullmq_.*/) ?? []);
  const client = sharedClient(server());
  await client.ping();
  await open("unselected", client).queue.waitUntilReady();
  expect(codes()).toEqual([]);
  await client.select(5);
  await open("select", client).queue.add("a", {});
  await client.select(0);
  expect(await client.zcard("emq:{select:main}:pending")).toBe(1);
  expect(codes()).toEqual(["bullmq_select_ignored"]);
});

it("keeps a job usable after its queue has closed, until the shared client closes", async () => {
  const proxy = await openProxy();
  const client = sharedClient(proxy);
  const app = open("closed", client);
  const job = await app.queue.add("a", {});
  await app.close();
  for (const progress of [1, 2]) {
    await job.updateProgress(progress);
    expect(await job.getState()).toBe("waiting");
    // Only the application's client stays connected, so the process can exit.
    await vi.waitUntil(() => proxy.links().length === 1, { timeout: 60_000 });
  }
  await Promise.all([new Promise((resolve) => client.once("end", resolve)), client.quit()]);
  await expect(job.getState()).rejects.toThrow("Connection is closed.");
});

it("passes the error of a closed queue to the caller of waitUntilFinished", async () => {
  const app = open("waiting", connectionTo(server()));
  const job = await app.queue.add("a", {});
  await app.queue.close();
  await expect(job.waitUntilFinished(app.events())).rejects.toThrow("Connection is closed.");
});

it.each([
  ["as it is", (client: Valkey) => client],
  ["in BullMQ's adapter", (client: Valkey) => createIORedisClient(client as never)],
])("leaves open the client that QueueEvents was given %s", async (_title, wrap) => {
  const client = sharedClient(server());
  const app = open("events", wrap(client));
  await app.events().waitUntilReady();
  await closeIfDuplicate(wrap(client));
  await app.close();
  expect(await client.ping()).toBe("PONG");
});

it("lists a worker with its process as the address, which Bull Board requires", async () => {
  const app = open("listed", connectionTo(server()));
  await app.worker(null, { name: "sender" }).waitUntilReady();
  expect(await app.queue.getWorkers()).toMatchObject([{ addr: expect.stringMatching(`^[^:]+:${process.pid}$`) }]);
});

it("disconnects an idle worker without blocking the event loop", async () => {
  const worker = open("idle", connectionTo(server())).worker(() => Promise.resolve());
  const backend = worker.getBackend();
  const waitForJob = backend.waitForJob.bind(backend);
  let waits = 0;
  // The test could not even time out in a loop of promises, so this ends such a loop.
  backend.waitForJob = (seconds) => (++waits > 1000 ? Promise.reject(new Error("Spinning")) : waitForJob(seconds));
  worker.on("error", () => undefined);
  await until(async () => waits > 0 && String(await server().command("CLIENT", "LIST")).includes("flags=b"));
  await worker.disconnect();
  expect(waits).toBeLessThan(1000);
});
