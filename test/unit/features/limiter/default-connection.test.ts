/** A limiter that is in memory only by default warns when a job from elsewhere calls it. */

import { expect, it, onTestFinished } from "vitest";
import { type Context, Limiter, Queue, Worker } from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";
import { RecordingLogger } from "../../../../src/integrations/testing/test-ports.ts";

function setUp(connectionOf: (world: ReturnType<typeof createTestWorld>) => object = () => ({})) {
  const world = createTestWorld();
  const logger = new RecordingLogger();
  const limiter = new Limiter("default-connection", { concurrency: 5, logger, ...connectionOf(world) });
  onTestFinished(async () => void (await Promise.all([world.close(), limiter.close()])));
  async function warningsOf(call: (context: Context) => unknown = (context) => limiter.run(context, () => {})) {
    world.worker("calls", (_job, context) => call(context));
    for (const data of [1, 2]) await world.queue("calls").addAndWait("call", data);
    return logger.messages("warn");
  }
  return { limiter, logger, warningsOf };
}

it("warns once, and names the fix", async () => {
  expect(await setUp().warningsOf()).toEqual([
    expect.stringMatching(/counts in this process alone.*world\.connection/),
  ]);
});

it("warns in runAll too", async () => {
  const { limiter, warningsOf } = setUp();
  expect(await warningsOf((context) => Limiter.runAll(context, [limiter], () => {}))).toHaveLength(1);
});

it("is silent with the job's connection, and if memory was chosen", async () => {
  expect(await setUp(({ connection }) => ({ connection })).warningsOf()).toEqual([]);
  expect(await setUp(() => ({ connection: "memory:" })).warningsOf()).toEqual([]);
});

it("is silent if the job is in the same default store", async () => {
  const { limiter, logger } = setUp();
  await using queue = new Queue("default-connection");
  await using _ = new Worker("default-connection", (_job, context) => limiter.run(context, () => 7), {
    connection: "memory:",
  });
  expect([await queue.addAndWait("call", {}), logger.messages("warn")]).toEqual([7, []]);
});
