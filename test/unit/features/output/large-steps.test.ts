/** Opening a watch costs the server the same, however large the results of a workflow's steps are. */

import { expect, it, onTestFinished } from "vitest";
import { type Handler, Queue, Worker } from "../../../../src/index.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";
import type { Server, Transition } from "../../../../src/transition/server.ts";
import { TRANSITIONS } from "../../../../src/transition/transitions.generated.ts";
import { until } from "../../../support/until.ts";

const PAGES = Array.from({ length: 10 }, (_, at) => `page-${at}`);
const STEPS = [...PAGES.map((page) => `${page} completed`), "count completed", "go waiting"];

/** Opens a watch on a large workflow that waits. `overrides` changes what the server does for the watcher. */
async function openWatch(overrides: Partial<Server> = {}) {
  let bytesRead = 0;
  const measured: Transition = (server, keys, args) => {
    const call = (...parts: unknown[]): unknown => {
      const reply: unknown = Reflect.apply(server.call, server, parts);
      bytesRead += JSON.stringify(reply).length;
      return reply;
    };
    return TRANSITIONS.OWATCH({ ...server, ...overrides, call: call as Server["call"] }, keys, args);
  };
  const connection = new EmbeddedEngine({
    ports: createTestPorts(),
    transitions: { ...TRANSITIONS, OWATCH: measured },
  });
  const handler: Handler = async (_, { step, progress }) => {
    await step.version(1);
    // The first of these are stored while the journal is still small.
    for (const page of PAGES) await step.run(page, () => "x".repeat(20_000));
    await step.run("count", () => PAGES.length);
    await progress(1);
    await step.wait("go");
  };
  const worker = new Worker("q", handler, { connection });
  const queue = new Queue("q", { connection });
  onTestFinished(async () => void (await Promise.all([worker.close({ timeout: 0 }), queue.close()])));
  const { id } = await queue.add("read", {});
  await until(async () => (await queue.getState(id)) === "scheduled");
  await queue.send(id, "unread", "x".repeat(20_000));

  const steps: string[] = [];
  for await (const event of queue.watch(id)) {
    if (event.type === "step") steps.push(`${event.name} ${event.state}`);
    // The first read reports the progress after the steps.
    if (event.type === "progress") break;
  }
  return { steps, bytesRead };
}

it("reads neither results nor buffered messages, and reports every step", async () => {
  const { steps, bytesRead } = await openWatch();
  expect(steps).toEqual(STEPS);
  expect(bytesRead).toBeLessThan(10_000);
});

it("reports every step to a watcher whose ACL forbids HKEYS", async () => {
  expect((await openWatch({ listed: () => [] })).steps).toEqual(STEPS);
});
