/** Runs the scenarios on BullMQ's Redis backend and on the embedded engine, and compares results, jobs and events. */

import { type BackendFactory, createRedisBackend } from "bullmq";
import { expect, it } from "vitest";
import { createBackend } from "../../../src/integrations/bullmq/index.ts";
import { useServer } from "../../support/server/use-server.ts";
import { Application, connectionTo } from "./application.ts";
import { CASES, observe } from "./scenarios.ts";

const server = useServer({ tcp: true });

/** These mostly repeat others, so only `differential.long.test.ts` runs them. */
const REPEATS = /many jobs|main queue with (?:no|continue|remove)|other queue with (?:fail|ignore)/;

it.each(CASES.filter(([name]) => !REPEATS.test(name)))("%s", { tags: "slow" }, async (name, prefix) => {
  const run = (factory: BackendFactory) =>
    observe(name, new Application(factory, { prefix, connection: connectionTo(server()) }));
  const connection = `memory:${crypto.randomUUID()}`;
  const [ours, theirs] = await Promise.all([run(createBackend({ connection })), run(createRedisBackend)]);
  expect(ours).toEqual(theirs);
});
