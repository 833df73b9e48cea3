/** A child runs under one ID although two runs, or two tries of one run, add it at once. */

import { describe, expect, it, onTestFinished } from "vitest";
import type { Context } from "../../../../src/features/worker/handler/context.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";
import { FlowFixture } from "./flow-fixture.ts";

const child = { name: "child", queueName: "c", children: [{ name: "grandchild", queueName: "c" }] };

function setup() {
  const world = new FlowFixture();
  onTestFinished(() => world.closeAll());
  const runs: string[] = [];
  world.worker("c", ({ name }) => void runs.push(name));
  return { world, runs, act: world.engine.act.bind(world.engine) };
}

/** Leaves a claimed job as a replica has it that received only its add. */
async function loseClaim({ engine: { store } }: FlowFixture, id: string): Promise<void> {
  const row = `emq:{p}:job:${id}`;
  await store.command(["ZREM", "emq:{p}:active", id]);
  await store.command(["DEL", `${row}:steps`, "emq:{p}:schedule"]);
  await store.command(["HDEL", row, "owner", "steps", "suspended"]);
  await store.command(["HSET", row, "state", "pending", "attempts", "0"]);
  await store.command(["ZADD", "emq:{p}:pending", "0", id]);
  await store.command(["LPUSH", "emq:{p}:wake", "1"]);
}

/** Lets both runs read the children before either has recorded one. */
function delayRecords(world: FlowFixture, act: FlowFixture["engine"]["act"]): void {
  world.engine.act = async (command, keys, args) => {
    if (command === "EXPECT") await world.pause(1000);
    return await act(command, keys, args);
  };
}

describe.each<[string, (context: Context) => Promise<unknown>]>([
  ["children.run", ({ children }) => children.run({ child })],
  ["step.call", ({ step }) => step.call("child", child)],
])("%s after a failover that lost the claim", (_, add) => {
  it.each([
    ["the same worker", 1, 2],
    ["another worker", 2, 1],
  ])("adds one child if %s claims the job again", async (_, workers, concurrency) => {
    const { world, runs, act } = setup();
    delayRecords(world, act);
    const handler = async (_: unknown, context: Context) => {
      await Promise.all([add(context), world.pause(2000)]);
      runs.push("parent");
    };
    for (let count = 0; count < workers; count++) world.worker("p", handler, { concurrency });
    const { id } = await world.queue("p").add("parent", {});
    await world.advance(100);
    await loseClaim(world, id);
    await world.advance(20_000);
    expect(runs).toEqual(["grandchild", "child", "parent"]);
  });

  it.each([
    ["has outlasted its timeout", (adding: Promise<unknown>) => adding],
    ["has thrown and left work running", () => Promise.reject(new Error("failed"))],
  ])("adds one child if an earlier run on the same worker %s", async (_, end) => {
    const { world, runs, act } = setup();
    delayRecords(world, act);
    const secondRun = Promise.withResolvers<void>();
    let late: Promise<unknown> | undefined;
    const handler = async (_: unknown, context: Context) => {
      if (late === undefined) {
        late = secondRun.promise.then(() => add(context)).catch((error: unknown) => error);
        await end(late);
        return;
      }
      secondRun.resolve();
      await Promise.all([add(context), world.pause(2000)]);
      runs.push("parent");
    };
    world.worker("p", handler, { timeout: "5s", stopGrace: "1s" });
    const { id } = await world.queue("p").add("parent", {}, { backoff: "1h" });
    await world.advance(7000);
    await loseClaim(world, id);
    await world.advance(20_000);
    expect(runs).toEqual(["grandchild", "child", "parent"]);
  });
});

it("a child that a timed-out call stores late keeps the descendants that it recorded", async () => {
  const { world, runs, act } = setup();
  let late: (() => Promise<unknown>) | undefined;
  let holds = 0;
  world.engine.act = async (command, keys, args) => {
    if (command === "HOLD" && ++holds === 1) {
      late = () => act(command, keys, args);
      throw new EchoMQError("timeout", "no reply");
    }
    if (command === "HOLD" && holds === 2) await late?.();
    return await act(command, keys, args);
  };
  world.worker("p", async (_, { children }) => {
    await children.run({ child });
    runs.push("parent");
  });
  await world.queue("p").add("parent", {});
  await world.advance(5000);
  expect(runs).toEqual(["grandchild", "child", "parent"]);
});
