/** What ends a back-off, and what an exhausted rate or a back-off does to a started workflow. */

import { describe, expect, it, onTestFinished } from "vitest";
import { type Queue, RateLimitError } from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

const RATE = { max: 100, duration: "1s" };

type Setting = (queue: Queue) => Promise<unknown>;

async function backedOff(scope: "lane" | "queue", configure: Setting) {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const queue = world.queue("q");
  const seen = { calls: 0 };
  await configure(queue);
  await queue.add("call", {}, { lane: "acme" });
  world.worker("q", () => {
    seen.calls += 1;
    throw new RateLimitError("1m", { scope });
  });
  await world.clock.advance("1s");
  return { world, queue, seen };
}

it.each<[string, "lane" | "queue", Setting]>([
  ["a lane's rate", "lane", (queue) => queue.lane("acme").rate(RATE)],
  ["a lane's bucket", "lane", (queue) => queue.lane("acme").rate({ ...RATE, algorithm: "bucket" })],
  ["a lane's absent rate", "lane", (queue) => queue.lane("acme").rate(null)],
  ["a lane's exemption", "lane", (queue) => queue.lane("acme").rate(false)],
  ["a lane's limit", "lane", (queue) => queue.lane("acme").limit(3)],
  ["a lane's order", "lane", (queue) => queue.lane("acme").ordered(true)],
  ["the lane defaults", "lane", (queue) => queue.setLimits({ lanes: { rate: RATE, concurrency: 2 } })],
  ["the queue's rate", "queue", (queue) => queue.setLimits({ rate: RATE, concurrency: 2 })],
])("writing %s again does not end a back-off", async (_, scope, configure) => {
  const { world, queue, seen } = await backedOff(scope, configure);
  await configure(queue);
  await world.clock.advance("58s");
  expect(seen.calls).toBe(1);
  await world.clock.advance("2s");
  expect(seen.calls).toBe(2);
});

it("changing a lane's rate ends its back-off", async () => {
  const { world, queue, seen } = await backedOff("lane", (each) => each.lane("acme").rate(RATE));
  await queue.lane("acme").rate({ ...RATE, max: 50 });
  await world.clock.advance("1s");
  expect(seen.calls).toBe(2);
});

const SLOW = { max: 2, duration: "1h" };

describe.each<[string, string | undefined, Setting]>([
  ["a lane's rate", "acme", (queue) => queue.lane("acme").rate(SLOW)],
  ["the default rate", "acme", (queue) => queue.setLimits({ lanes: { rate: SLOW, concurrency: 1 } })],
  ["the queue's rate", undefined, (queue) => queue.setLimits({ rate: SLOW, concurrency: 1 })],
  ["the queue's rate, in a lane", "acme", (queue) => queue.setLimits({ rate: SLOW })],
  [
    "the queue's rate, in an ordered lane",
    "acme",
    (queue) => queue.setLimits({ rate: SLOW, lanes: { ordered: true } }),
  ],
])("under %s", (_, lane, configure) => {
  /** A workflow waits for a message, and newer jobs have used up the rate. */
  async function setup() {
    const world = createTestWorld();
    onTestFinished(() => world.close());
    const queue = world.queue("q");
    const ran: string[] = [];
    await configure(queue);
    world.worker("q", async ({ name }, { step }) => {
      if (name === "workflow") {
        await step.wait("go", { for: ["go"] });
        for (const at of [1, 2, 3]) await step.sleep(`pause-${at}`, "10s");
      }
      ran.push(name);
    });
    await queue.add("new", {}, { lane });
    const job = await queue.add("workflow", {}, { lane });
    await world.clock.advance("1s");
    for (let count = 0; count < 5; count++) await queue.add("new", {}, { lane });
    await world.clock.advance("1s");
    return { world, queue, ran, job };
  }

  it("a resumed workflow does not wait, and lets no new job through", async () => {
    const { world, queue, ran, job } = await setup();
    await queue.send(job.id, "go", {});
    await world.clock.advance("31s");
    expect(ran).toEqual(["new", "workflow"]);
    expect((await queue.doctor()).findings).toEqual([]);
    await world.clock.advance("1h");
    expect(ran).toEqual(["new", "workflow", "new", "new"]);
  });

  it("a pause holds a resumed workflow", async () => {
    const { world, queue, ran, job } = await setup();
    const paused = lane === undefined ? queue : queue.lane(lane);
    await paused.pause();
    await queue.send(job.id, "go", {});
    await world.clock.advance("5m");
    expect(ran).toEqual(["new"]);
    await paused.resume();
    await world.clock.advance("5m");
    expect(ran).toEqual(["new", "workflow"]);
  });
});

it.each(["lane", "queue"] as const)("a back-off of the %s holds a resumed workflow until it ends", async (scope) => {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const queue = world.queue("q");
  const ran: string[] = [];
  await (scope === "lane" ? queue.lane("acme").rate(SLOW) : queue.setLimits({ rate: SLOW }));
  world.worker("q", async ({ name }, { step }) => {
    if (name === "refused") throw new RateLimitError("1m", { scope });
    await step.sleep("pause", "10s");
    ran.push(name);
  });
  await queue.add("workflow", {}, { lane: "acme" });
  await queue.add("refused", {}, { lane: "acme" });
  await world.clock.advance("59s");
  expect(ran).toEqual([]);
  await world.clock.advance("2s");
  expect(ran).toEqual(["workflow"]);
});

it("more resumed workflows than one claim examines all finish, behind those of a paused lane", {
  tags: "slow",
}, async () => {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const queue = world.queue("q");
  const ran: unknown[] = [];
  await queue.setLimits({ rate: { max: 80, duration: "1h" }, lanes: { concurrency: 2 } });
  world.worker(
    "q",
    async ({ lane }, { step }) => {
      await step.sleep("pause", lane === "paused" ? "10s" : "20s");
      ran.push(lane);
    },
    { concurrency: 4 },
  );
  for (const lane of ["paused", "open"]) for (let count = 0; count < 40; count++) await queue.add("flow", {}, { lane });
  await world.clock.advance("1s");
  await queue.lane("paused").pause();
  await world.clock.advance("25s");
  expect(ran).toEqual(Array.from({ length: 40 }, () => "open"));
  await queue.lane("paused").drain({ suspended: true });
  await world.clock.advance("5m");
  expect((await queue.doctor()).findings).toEqual([]);
  expect(await world.connection.command(["EXISTS", "emq:{q}:resumed"])).toBe(0);
});
