/** A flush closes no connection, and a worker notices it all the same. */

import { expect, it, onTestFinished, vi } from "vitest";
import { defineQueue } from "../../../../../src/index.ts";
import { createTestWorld } from "../../../../../src/integrations/testing/index.ts";

const mail = defineQueue("mail", { jobs: { send: {} }, limits: { concurrency: 2 } });

async function setup() {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const start = () => world.worker(mail, { send() {} }, { heartbeatInterval: "1s" });
  const worker = start();
  await world.clock.advance("1s");
  const losses = () =>
    world.logger.lines.filter(({ fields }) => fields?.["code"] === "DATA_LOST").map(({ message }) => message);
  return { world, worker, start, losses, queue: world.queue(mail) };
}

it.each(["flush", "obliterate"])(
  "after each %s, a worker stores its limits again, and warns only once",
  async (how) => {
    const { world, queue, losses } = await setup();
    for (let round = 0; round < 2; round++) {
      if (how === "flush") await world.connection.command(["FLUSHDB"]);
      else await queue.pause().then(() => queue.obliterate());
      await world.clock.advance("30s");
      expect(await queue.limits()).toMatchObject({ concurrency: 2 });
      expect(losses()).toEqual([expect.stringMatching(/obliterate.*[sS]ync.* schedulers again/)]);
    }
    await queue.addAndWait("send", {});
  },
);

it("a flush on a later day is logged again", async () => {
  const { world, losses } = await setup();
  for (const count of [1, 2]) {
    world.clock.shift(86_400_000);
    await world.clock.advance("30s");
    await world.connection.command(["FLUSHDB"]);
    await world.clock.advance("30s");
    expect(losses()).toHaveLength(count);
  }
});

it("a worker without a definition warns too", async () => {
  const { world, worker, losses } = await setup();
  await worker.close();
  world.worker("other", () => {}, { heartbeatInterval: "1s" });
  await world.clock.advance("1s");
  await world.connection.command(["FLUSHDB"]);
  await world.clock.advance("30s");
  expect(losses()).toHaveLength(1);
});

it("workers that pause, come and go report no loss, and leave a removed limit alone", async () => {
  const { world, worker, start, queue, losses } = await setup();
  const other = start();
  await other.waitUntilReady();
  await queue.setLimits({ concurrency: null });
  for (const change of [() => other.close(), () => worker.pause(), async () => worker.resume(), () => worker.close()]) {
    await change();
    await world.clock.advance("30s");
  }
  expect({ losses: losses(), limit: (await queue.limits()).concurrency ?? null }).toEqual({ losses: [], limit: null });
});

it("a worker that others have dropped from the list while it was frozen reports no loss", async () => {
  const { world, start, queue, losses } = await setup();
  world.clock.shift(600_000);
  const other = start();
  await other.waitUntilReady();
  await world.drain();
  await other.close();
  expect(await queue.workers()).toEqual([]);
  await world.clock.advance("30s");
  expect(losses()).toEqual([]);
});

it("a worker that freezes just before it looks for the list reports no loss", async () => {
  const { world, losses } = await setup();
  const command = world.connection.command.bind(world.connection);
  let hasFrozen = false;
  vi.spyOn(world.connection, "command").mockImplementation((args) => {
    if (hasFrozen || args.join(" ") !== "EXISTS emq:{mail}:workers") return command(args);
    hasFrozen = true;
    // Meanwhile, another worker has dropped it from the list and closed.
    world.clock.shift(600_000);
    return Promise.resolve(0);
  });
  await world.clock.advance("30s");
  expect({ hasFrozen, losses: losses() }).toEqual({ hasFrozen: true, losses: [] });
});
