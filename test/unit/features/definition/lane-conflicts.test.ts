/** A setting that a definition's `lane` would defeat is refused. */

import { describe, expect, it } from "vitest";
import { defineQueue, type JobOptions, type Lane, type Queue } from "../../../../src/index.ts";
import { Outbox } from "../../../../src/integrations/outbox/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

const shop = defineQueue("shop", {
  jobs: { sync: {} },
  lane: (data) => (data as { tenant?: string }).tenant,
});
const acme = { tenant: "acme" };
const CONFLICT = { code: "lane_conflict" };

function policy(name: "singleton" | "stately", id = "sync"): JobOptions {
  return { deduplication: { id, policy: name } };
}

describe("a policy with a lane of its own", () => {
  const ORDERED = { every: "1h", overlap: "queue" } as const;

  it.each<[string, (queue: Queue) => Promise<unknown>]>([
    ["a singleton job", (queue) => queue.add("sync", acme, policy("singleton"))],
    ["a stately job", (queue) => queue.add("sync", acme, policy("stately"))],
    ["an ordered scheduler", (queue) => queue.upsertJobScheduler("sync", ORDERED, { data: acme })],
  ])("is refused for %s of a tenant, every time, and nothing is stored", async (_, call) => {
    await using world = createTestWorld();
    const queue = world.queue(shop) as Queue;
    await expect(call(queue)).rejects.toMatchObject(CONFLICT);
    await expect(call(queue)).rejects.toThrow('out of the lane "acme"');
    expect([await queue.count(), (await queue.getJobSchedulers()).schedulers]).toEqual([0, []]);
  });

  it("is refused in a bulk", async () => {
    await using world = createTestWorld();
    const adding = world.queue(shop).addBulk([{ name: "sync", data: acme, opts: policy("singleton") }]);
    await expect(adding).rejects.toMatchObject({ code: "invalid_bulk", cause: CONFLICT });
  });

  it("is refused by an outbox", async () => {
    const adding = new Outbox(shop).add({ query: async () => {} }, "sync", acme, policy("singleton"));
    await expect(adding).rejects.toMatchObject(CONFLICT);
  });

  it.each<[string, unknown, string]>([
    ["its ID is its tenant's lane", acme, "acme"],
    ["it has no tenant", {}, "sync"],
    ["the lane function throws", null, "sync"],
  ])("is accepted for a singleton if %s", async (_, data, id) => {
    await using world = createTestWorld();
    const queue = world.queue(shop) as Queue;
    const job = await queue.add("sync", data, policy("singleton", id));
    expect(await queue.getJob(job.id)).toMatchObject({ lane: id });
  });

  it("is accepted for an ordered scheduler without a tenant", async () => {
    await using world = createTestWorld();
    await world.queue(shop).upsertJobScheduler("sync", ORDERED);
    expect((await world.queue(shop).getJobSchedulers()).schedulers).toHaveLength(1);
  });
});

describe("a setting on the lane of a job name", () => {
  const SETTINGS: [string, (lane: Lane) => Promise<void>][] = [
    ["pause", (lane) => lane.pause()],
    ["limit", (lane) => lane.limit(2)],
    ["maxWaiting", (lane) => lane.maxWaiting(2)],
    ["weight", (lane) => lane.weight(2)],
    ["ordered", (lane) => lane.ordered(true)],
  ];

  it.each(SETTINGS)("%s is refused, and not stored", async (_, set) => {
    await using world = createTestWorld();
    const lane = world.queue(shop).lane("@sync");
    const before = await lane.status();
    await expect(set(lane)).rejects.toMatchObject(CONFLICT);
    expect(await lane.status()).toEqual(before);
  });

  it.each(SETTINGS)("%s is accepted for a tenant whose name only starts with @", async (_, set) => {
    await using world = createTestWorld();
    const lane = world.queue(shop).lane("@ada");
    const before = await lane.status();
    await set(lane);
    expect(await lane.status()).not.toEqual(before);
  });

  it("is refused by the queue's name while a worker of the definition runs", async () => {
    await using world = createTestWorld();
    const queue = world.queue("shop");
    const names = { sync: { max: 1, duration: "1s" } } as const;
    const worker = world.worker(shop, () => {});
    await world.advance("1s");
    for (const [, set] of SETTINGS) await expect(set(queue.lane("@sync"))).rejects.toMatchObject(CONFLICT);
    // A rate counts the jobs in every lane.
    await queue.setLimits({ names });
    await queue.lane("@sync").rate({ max: 2, duration: "1s" });
    expect((await queue.limits()).names).toMatchObject({ sync: { max: 2 } });
    await queue.lane("@ada").limit(1);
    await queue.setLimits({ names: { sync: null } });
    // The next deploy has no lane function.
    await world
      .queue(defineQueue("shop", { jobs: { sync: {} } }))
      .lane("@sync")
      .limit(2);

    await worker.close();
    await queue.lane("@sync").limit(1);
    expect(await queue.lane("@sync").status()).toMatchObject({ limit: 1 });
  });

  it("can be removed", async () => {
    await using world = createTestWorld();
    const lane = world.queue(shop).lane("@sync");
    const before = await lane.status();
    for (const [, set] of SETTINGS) await set(world.queue("shop").lane("@sync"));
    await lane.resume();
    await lane.ordered(null);
    await Promise.all([lane.limit(null), lane.rate(null), lane.maxWaiting(null), lane.weight(null)]);
    expect(await lane.status()).toEqual(before);
  });
});

describe.each(["block", "dead"] as const)("with ifExhausted %s", (ifExhausted) => {
  it.each(["step.add", "step.run"])("a refusal in %s undoes nothing, and a deploy ends it", async (method) => {
    await using world = createTestWorld();
    const orders = defineQueue("orders", { workflows: { order: { ifExhausted } } });
    const effects: string[] = [];
    const deploy = (opts: JobOptions) =>
      world.worker(
        orders,
        orders.handlers({
          async order(_job, { step }) {
            await step.run("charge", () => void effects.push("charge"), { undo: () => void effects.push("refund") });
            if (method === "step.add") await step.add("sync", shop.job("sync", acme, opts));
            else await step.run("sync", async () => void (await world.queue(shop).add("sync", acme, opts)));
            await step.run("ship", () => void effects.push("ship"));
          },
        }),
      );
    const worker = deploy(policy("singleton"));
    await world.queue(orders).add("order", {});
    await world.advance("3h");
    await worker.close();
    expect(effects).toEqual(["charge"]);
    expect(world.logger.messages("warn").join()).toContain("out of the lane");

    deploy(policy("singleton", "acme"));
    await world.advance("1h");
    expect([effects, await world.queue(shop).count()]).toEqual([["charge", "ship"], 1]);
  });
});
