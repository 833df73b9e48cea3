/** Nothing skips derived lanes in silence. */

import { expect, it } from "vitest";
import { defineQueue, type Queue, type WarningCode } from "../../../../src/index.ts";
import { Outbox } from "../../../../src/integrations/outbox/index.ts";
import { createTestWorld, type TestWorld } from "../../../../src/integrations/testing/index.ts";

type Call = (queue: Queue, world: TestWorld, options: object) => Promise<unknown>;

const shop = defineQueue("shop", {
  jobs: { sync: {} },
  lane: (data) => (data as { tenant?: string }).tenant,
});
const acme = { tenant: "acme" };
const policy = (name: "singleton" | "stately") => ({ deduplication: { id: "sync", policy: name } });

/** Makes the call twice. */
async function codesOf(call: Call, { silenceWarnings = [] as WarningCode[], isDefined = true } = {}) {
  await using world = createTestWorld();
  const options = { silenceWarnings };
  const queue = isDefined ? (world.queue(shop, options) as Queue) : world.queue("shop", options);
  await call(queue, world, options);
  await call(queue, world, options);
  return world.logger.lines.flatMap(({ fields }) => fields["code"] ?? []);
}

it.each<[string, Call]>([
  ["getJobs", (queue) => queue.getJobs(["dead", "pending"])],
  ["listJobs", (queue) => queue.listJobs("pending")],
  ["listIds", (queue) => queue.listIds("pending")],
  ["getJobCounts", (queue) => queue.getJobCounts("pending", "active")],
  ["clean", (queue) => queue.clean({ state: "pending" })],
  ["drain", (queue) => queue.drain({ scheduled: true })],
  ["a singleton job", (queue) => queue.add("sync", acme, policy("singleton"))],
  ["a stately job in a bulk", (queue) => queue.addBulk([{ name: "sync", data: acme, opts: policy("stately") }])],
  [
    "an ordered scheduler",
    (queue) => queue.upsertJobScheduler("sync", { every: "1h", overlap: "queue" }, { data: acme }),
  ],
])("%s warns once, unless that is silenced or the queue derives no lanes", async (_, call) => {
  expect(await codesOf(call)).toEqual(["ignored_lanes"]);
  expect(await codesOf(call, { silenceWarnings: ["ignored_lanes"] })).toEqual([]);
  expect(await codesOf(call, { isDefined: false })).toEqual([]);
});

it.each<[WarningCode[], number]>([
  [[], 1],
  [["ignored_lanes"], 0],
])("step.add of a singleton job uses its worker's silenceWarnings: %j", async (silenceWarnings, count) => {
  await using world = createTestWorld();
  const orders = defineQueue("orders", { workflows: { order: {} } });
  const handlers = orders.handlers({
    order: (_job, { step }) => step.add("sync", shop.job("sync", acme, policy("singleton"))),
  });
  world.worker(orders, handlers, { silenceWarnings });
  await world.queue(orders).addAndWait("order", {});
  expect(world.logger.messages("warn")).toHaveLength(count);
});

it("an outbox warns once of a singleton job", async () => {
  await using world = createTestWorld();
  const outbox = new Outbox(shop, { logger: world.logger });
  for (const data of [acme, acme]) await outbox.add({ query: async () => {} }, "sync", data, policy("singleton"));
  expect(world.logger.lines.map(({ fields }) => fields["code"])).toEqual(["ignored_lanes"]);
});

it.each<[string, Call]>([
  ["lists of other states", (queue) => Promise.all([queue.getJobs("dead"), queue.listJobs("scheduled")])],
  ["the list of a lane", (queue) => queue.listJobs("pending", { lane: "acme" })],
  ["counts with lanes", (queue) => Promise.all([queue.getJobCounts(), queue.count(), queue.getJobCounts("dead")])],
  ["a drain that has decided", (queue) => queue.drain({ lanes: false })],
  [
    "cleaning a lane or dead jobs",
    (queue) => Promise.all([queue.clean({ state: "pending", lane: "acme" }), queue.clean({ state: "dead" })]),
  ],
  ["a singleton job without a tenant", (queue) => queue.add("sync", {}, policy("singleton"))],
  ["a singleton job whose lane function throws", (queue) => queue.add("sync", null, policy("singleton"))],
  ["a scheduler that keeps the lane", (queue) => queue.upsertJobScheduler("sync", { every: "1h" }, { data: acme })],
])("nothing is logged for %s", async (_, call) => {
  expect(await codesOf(call)).toEqual([]);
});

it("the error for another library's word names a call that includes lanes", async () => {
  await using world = createTestWorld();
  const queue = world.queue(shop);
  const state = "waiting" as never;
  await expect(queue.getJobs(state)).rejects.toThrow('searchJobs({ state: "pending" }) to include lanes');
  await expect(queue.listJobs(state)).rejects.toThrow("searchJobs");
  await expect(queue.getJobCounts(state)).rejects.toThrow("getOverview() to include lanes");
  await expect(queue.clean({ state })).rejects.toThrow("use pending, or removeJobs to include lanes");
  await expect(queue.searchJobs({ state })).rejects.toThrow(/use pending$/);
});

it("the advice for a deletion keeps its conditions", async () => {
  await using world = createTestWorld();
  const queue = world.queue(shop);
  await queue.clean({ state: "pending", olderThan: "1h" });
  await queue.drain({ scheduled: true });
  expect(world.logger.messages("warn")).toEqual([
    expect.stringContaining("removeJobs, where until takes the place of olderThan"),
    expect.stringContaining("Add the option lanes: true"),
  ]);
});
