/** A test world waits for a sandbox to load, which takes real time. */

import { expect, it, onTestFinished } from "vitest";
import type * as Testing from "../../../../src/integrations/testing/index.ts";
import { echomq, writeModule } from "./sandboxed.ts";

const { createRequire } = process.getBuiltinModule("node:module");
const { createTestWorld } = createRequire(import.meta.url)("echomq/testing") as typeof Testing;

function setup(source = "export default () => 1;") {
  const file = writeModule(source);
  const world = createTestWorld({ patience: "30s" });
  onTestFinished(() => world.close());
  return { world, file, queue: world.queue("q") };
}

it.each([true, false])("drain runs the job of a sandboxed worker with autorun: %s", async (autorun) => {
  const { world, file, queue } = setup();
  world.worker("q", file as never, { sandbox: "thread", autorun });
  await queue.add("hash", {});
  expect(await world.drain()).toEqual({ completed: 1, failed: [] });
});

it("drain waits for every sandbox, also if a later one loads first", { tags: "slow" }, async () => {
  const { world, file, queue } = setup();
  const slow = writeModule("await new Promise((resolve) => setTimeout(resolve, 500)); export default () => 1;");
  world.worker("q", slow as never, { sandbox: "thread" });
  world.worker("other", file as never, { sandbox: "thread" });
  await queue.add("hash", {});
  expect(await world.drain()).toEqual({ completed: 1, failed: [] });
});

it("time stands still while the sandbox of a worker on the world's connection loads", async () => {
  const { world, file, queue } = setup();
  const worker = new echomq.Worker("q", file, { sandbox: "thread", connection: world.connection });
  const job = await queue.add("hash", {}, { removeOnComplete: false });
  await world.advance("1s");
  expect(await job.getState()).toBe("completed");
  await worker.close();
});

it("a module that fails to load is reported before drain ends", async () => {
  const { world, file } = setup('throw new Error("no database");');
  const errors: unknown[] = [];
  world.worker("q", file as never, { sandbox: "thread" }).on("error", (error) => errors.push(error));
  await world.drain();
  expect(errors).toMatchObject([{ code: "invalid_handler" }]);
});
