/** Runs each scenario on BullMQ's Redis backend and on EchoMQ, and compares results, jobs and events. */

import { type BackendFactory, createRedisBackend } from "bullmq";
import { expect, it } from "vitest";
import { Queue } from "../../../src/index.ts";
import { createBackend } from "../../../src/integrations/bullmq/index.ts";
import { useServer } from "../../support/server/use-server.ts";
import { Application, connectionTo } from "./application.ts";
import { CASES, observe } from "./scenarios.ts";

const server = useServer({ tcp: true });

it.each(CASES)("%s", async (name, prefix) => {
  const run = (factory: BackendFactory) =>
    observe(name, new Application(factory, { prefix, connection: connectionTo(server()) }));
  const expected = await run(createRedisBackend);
  expect(expected.events).not.toEqual({});
  // Beside BullMQ's own keys, the backend would generate other IDs.
  for (const key of (await server().command("KEYS", `${prefix}:*`)) as string[]) await server().command("DEL", key);
  expect(await run(createBackend()), "on Valkey").toEqual(expected);
  expect(await run(createBackend({ connection: "memory:bullmq" })), "in memory").toEqual(expected);
  for (const queue of ["main", "other"]) {
    await using own = new Queue(`${prefix}:${queue}`, { connection: server().url });
    expect((await own.doctor()).findings).toEqual([]);
  }
});
