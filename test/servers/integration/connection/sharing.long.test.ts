/** Connections that many share: three sockets a server, for up to a group of queues. */

import { Redis as IoRedis } from "ioredis";
import { Redis as IoValkey } from "iovalkey";
import { describe, expect, it, onTestFinished } from "vitest";
import { Queue, QueueEvents, Worker } from "../../../../src/index.ts";
import type { ConnectionInput } from "../../../../src/runtime/connection/connection-input.ts";
import type { LibraryClient } from "../../../../src/storage/valkey/client-types.ts";
import type { TestServer } from "../../../support/server/start-server.ts";
import { useServer, whyNoRedis } from "../../../support/server/use-server.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { until } from "../../../support/until.ts";
import { runClasses } from "./whole-api.ts";

const NAMES = Array.from({ length: 20 }, (_, at) => `shared-${at}`);

/** A server's connections, excluding this one. */
async function connectionsOf(server: TestServer): Promise<string[]> {
  const client = await server.client();
  try {
    const own = `id=${String(await client.command("CLIENT", "ID"))} `;
    const lines = String(await client.command("CLIENT", "LIST"))
      .trim()
      .split("\n");
    return lines.filter((line) => !line.startsWith(own));
  } finally {
    client.close();
  }
}

/** Twenty open queues, workers and event readers, each with one job that has run and been reported. */
async function runTwenty(connection: ConnectionInput) {
  const seen = new Set<string>();
  const workers = NAMES.map((name) => new Worker(name, async () => void seen.add(name), { connection }));
  const queues = NAMES.map((name) => new Queue(name, { connection }));
  const reported = new Set<string>();
  const readers = NAMES.map((name) => {
    const events = new QueueEvents(name, { connection });
    events.on("completed", () => reported.add(name));
    return events;
  });
  const close = async () => {
    await Promise.all([...workers, ...queues, ...readers].map((each) => each.close()));
  };
  onTestFinished(close);
  await Promise.all(readers.map((events) => events.waitUntilReady()));
  await Promise.all(queues.map((queue) => queue.add("job", {})));
  await until(() => seen.size === NAMES.length || [...seen].join(" "));
  await until(() => reported.size === NAMES.length || [...reported].join(" "));
  return { close };
}

describe("a connection shared by twenty queues, workers and event listeners", () => {
  const server = useServer({ tcp: true });

  it.each([
    ["a URL", (url: string) => url],
    ["options", (url: string) => ({ url, db: 3 })],
  ])("uses at most three sockets with %s, and none after close", async (_name, connectionOf) => {
    const { close } = await runTwenty(connectionOf(server().url));
    const open = await connectionsOf(server());
    expect(open.length).toBeLessThanOrEqual(3);
    expect(open.filter((line) => line.includes("cmd=blpop")).length).toBeLessThanOrEqual(1);
    await close();
    await until(async () => (await connectionsOf(server())).length === 0);
  });

  it.each([
    ["iovalkey", (url: string) => new IoValkey(url.replace("valkey:", "redis:")) as unknown as LibraryClient],
    ["ioredis", (url: string) => new IoRedis(url.replace("valkey:", "redis:")) as unknown as LibraryClient],
  ])("uses a supplied %s client and at most three duplicates, and leaves it open", async (_name, make) => {
    const client = make(server().url);
    onTestFinished(() => client.disconnect());
    const { close } = await runTwenty(client);
    expect((await connectionsOf(server())).length).toBeLessThanOrEqual(4);
    await close();
    await until(async () => (await connectionsOf(server())).length === 1);
    expect(client.status).toBe("ready");
  });

  it("uses only the selected database", async () => {
    await server().command("FLUSHALL");
    await runClasses(`${server().url}/7`, "numbered");
    expect(String(await server().command("INFO", "keyspace"))).toMatch(/db7:/);
    expect(String(await server().command("INFO", "keyspace"))).not.toMatch(/db0:/);
  });
});

describe.skipIf(whyNoRedis())(withReason("Redis 7.0", whyNoRedis()), () => {
  const server = useServer({ kind: "redis", tcp: true });

  it("runs twenty queues and workers on three sockets", async () => {
    const { url } = server();
    await runClasses(url, "single");
    const { close } = await runTwenty(url);
    expect((await connectionsOf(server())).length).toBeLessThanOrEqual(3);
    await close();
  });
});
