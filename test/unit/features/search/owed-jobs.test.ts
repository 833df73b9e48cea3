/** No bulk action deletes a job that an undo or a shield has added, or its children, unless it is forced. */

import { describe, expect, it } from "vitest";
import type { BulkRemovalOptions } from "../../../../src/features/search/undo-guard.ts";
import { Limiter, type Queue } from "../../../../src/index.ts";
import { pageOf } from "../../integrations/dashboard/page-of.ts";
import { type Code, loggedShop } from "../steps/logged-shop.ts";

const OPTS = { lane: "acme", tags: ["acme"] };
const inBank = (name: string, opts = {}) => ({ queueName: "bank", name, opts: { ...OPTS, ...opts } });
const here = (name: string) => ({ queueName: "q", name });

/** Runs `order` until it waits, and cancels it. The queue `bank` has no worker. */
async function cancelledOrder(order: (bank: Queue, ...tools: Parameters<Code>) => unknown) {
  const shop = loggedShop({
    async flow(step, ...tools) {
      await order(bank, step, ...tools);
      await step.wait("approve");
    },
    calls: (step) => step.call("pay", inBank("refund")),
    adds: (step) => step.add("pay", inBank("refund")),
    parent: (_step, _work, { children }) => children.run({ pay: inBank("refund") }),
  });
  const bank = shop.world.queue("bank");
  await shop.settled(shop.queue.cancel(await shop.run()));
  const names = async () => (await bank.searchJobs({})).jobs.map(({ name }) => name);
  return { ...shop, bank, names };
}

type Order = Parameters<typeof cancelledOrder>[0];

const undoneBy =
  (undo: Order): Order =>
  (bank, step, ...tools) =>
    step.run("charge", () => {}, { undo: () => undo(bank, step, ...tools) });

const SOURCES: Record<string, Order> = {
  "step.add in an undo": undoneBy((_, step) => step.add("refund", inBank("refund"))),
  "queue.add in an undo": undoneBy(async (bank) => void (await bank.add("refund", {}, OPTS))),
  "queue.addBulk in an undo": undoneBy(
    async (bank) => void (await bank.addBulk([{ name: "refund", data: {}, opts: OPTS }])),
  ),
  "step.add in a shield": (_, step) => step.shield(() => step.add("refund", inBank("refund"))),
  "step.call in a shield": (_, step) => step.shield(() => step.call("refund", inBank("refund"))),
  "children.run in a shield": (_, step, _work, { children }) =>
    step.shield(() => children.run({ a: inBank("refund") })),
  "queue.add in a shielded step": (bank, step) =>
    step.shield(() => step.run("refund", async () => void (await bank.add("refund", {}, OPTS)))),
  "step.call in an owed job": undoneBy((_, step) => step.add("refund", here("calls"))),
  "step.add in an owed job": undoneBy((_, step) => step.add("refund", here("adds"))),
  "children.run in an owed job": undoneBy((_, step) => step.add("refund", here("parent"))),
};

it.each(Object.keys(SOURCES))("a job from %s is cancelled only by force", async (source) => {
  const { bank, names } = await cancelledOrder(SOURCES[source]!);
  expect([await bank.cancelJobs({ tag: "acme" }), await names()]).toEqual([0, ["refund"]]);
  expect([await bank.cancelJobs({ tag: "acme" }, { force: true }), await names()]).toEqual([1, []]);
});

it("the jobs of ordinary steps are not spared, nor one that a timer adds after its shield has ended", async () => {
  const later = Promise.withResolvers<undefined>();
  const { bank, settled } = await cancelledOrder(async (queue, step) => {
    await step.shield(() => void later.promise.then(() => queue.add("late", {}, { ...OPTS, jobId: "late" })));
    await step.add("remind", inBank("remind"));
    await step.run("mail", async () => void (await queue.add("mail", {}, OPTS)), {
      undo: () => void later.promise.then(() => queue.add("later", {}, OPTS)),
    });
  });
  later.resolve(undefined);
  await settled(later.promise);
  expect(await bank.cancelJobs({ tag: "acme" })).toBe(4);
});

const state = ["pending", "scheduled"] as const;
const ACTIONS: Record<string, (bank: Queue, options: BulkRemovalOptions, isDelayed: boolean) => Promise<number>> = {
  cancelJobs: (bank, options) => bank.cancelJobs({ lane: "acme" }, options),
  "removeJobs by tag": (bank, options) => bank.removeJobs({ tag: "acme", state }, options),
  "removeJobs by state": (bank, options) => bank.removeJobs({ state }, options),
  clean: (bank, options, isDelayed) =>
    bank.clean(isDelayed ? { state: "scheduled", ...options } : { state: "pending", lanes: true, ...options }),
  drain: (bank, options) => bank.drain({ lanes: true, scheduled: true, ...options }),
  "drain with suspended": (bank, options) => bank.drain({ lanes: true, scheduled: true, suspended: true, ...options }),
};

describe.each([{}, { delay: "1h" }] as const)("between other jobs with %o", (opts) => {
  const actions: typeof ACTIONS = { ...ACTIONS };
  if (!("delay" in opts)) actions["a lane's drain"] = (bank, options) => bank.lane("acme").drain(options);

  it.each(Object.keys(actions))("%s spares a refund and reports it", async (action) => {
    const { bank, names } = await cancelledOrder(async (queue, step, ...tools) => {
      await step.add("before", inBank("before", opts));
      await undoneBy(() => step.add("refund", inBank("refund", opts)))(queue, step, ...tools);
    });
    await bank.add("after", {}, { ...OPTS, ...opts });
    const skips: string[] = [];
    const act = (options: BulkRemovalOptions) => actions[action]!(bank, options, "delay" in opts);
    expect(await act({ onSkip: ({ reason }) => void skips.push(reason) })).toBe(2);
    expect([skips, await names()]).toEqual([["undo_owed"], ["refund"]]);
    expect([await act({ force: true }), await names()]).toEqual([1, []]);
  });
});

describe("a refund", () => {
  const refunded = () => cancelledOrder(SOURCES["step.add in an undo"]!);

  it("is named in a warning, also by a preview", async () => {
    const { world, bank } = await refunded();
    const { jobs } = await bank.searchJobs({});
    expect([jobs[0]?.isOwed, await bank.cancelJobs({ tag: "acme" }, { dryRun: true })]).toEqual([true, 0]);
    expect(world.logger.messages("warn")).toEqual([expect.stringContaining(`spares 1 job (${jobs[0]?.id})`)]);
  });

  it("keeps its queue from being obliterated", async () => {
    const { bank, names } = await refunded();
    await bank.pause();
    await expect(bank.obliterate()).rejects.toMatchObject({ code: "would_lose_work" });
    await bank.obliterate({ force: true });
    expect(await names()).toEqual([]);
  });

  it("stays when it is dead, and a bulk cancellation does not keep it from a retry", async () => {
    const { world, bank } = await refunded();
    const worker = world.worker("bank", () => Promise.reject(new Error("down")), { attempts: 1 });
    await world.advance(10);
    await worker.close();
    await bank.cancelJobs({ tag: "acme" });
    expect([await bank.clean({ state: "dead" }), await bank.retryJobs({})]).toEqual([0, 1]);
  });

  it.each(["completed", "dead"] as const)("is removed once it has completed or was cancelled: %s", async (end) => {
    const { world, bank } = await refunded();
    const handler = () => (end === "dead" ? Promise.reject(new Error("down")) : undefined);
    world.worker("bank", handler, { attempts: 1, removeOnComplete: false });
    await world.advance(10);
    if (end === "dead") await bank.cancel((await bank.searchJobs({})).jobs[0]!.id);
    expect(await bank.clean({ state: end })).toBe(1);
  });

  it("is given up with its children when it is cancelled by ID", async () => {
    const { world, queue, bank, settled } = await cancelledOrder(SOURCES["step.call in an owed job"]!);
    world.worker("bank", (_, { step }) => step.sleep("slow", "1h"));
    await world.advance(10);
    await settled(queue.cancel((await queue.searchJobs({ name: "calls" })).jobs[0]!.id));
    expect(await bank.clean({ state: "dead" })).toBe(1);
  });

  it("stays in a limiter's line", async () => {
    const { world, bank, names } = await refunded();
    await using limiter = new Limiter("bank", { connection: world.connection, rate: { max: 1, duration: "1h" } });
    await bank.addBulk(["first", "second"].map((name) => ({ name, data: {}, opts: { ...OPTS, lifo: true } })));
    world.worker("bank", (_, context) => limiter.run(context, () => {}), { concurrency: 1 });
    await world.advance(10);
    expect([await bank.drain({ lanes: true }), await names()]).toEqual([1, ["refund"]]);
  });

  it("is spared by the dashboard, which says so", async () => {
    const { world, names } = await refunded();
    const { get, post } = pageOf(world, "bank", { queues: ["bank"] });
    const spared = { count: 0, skipped: { undo_owed: 1 } };
    for (const [count, action, input] of [
      ["count", "bulk", { state: "pending", lane: "acme", change: "remove" }],
      ["cancelCount", "cancelJobs", { lane: "acme" }],
    ] as const) {
      expect(await get(count, input)).toMatchObject(spared);
      const { until } = (await get(count, { ...input, force: true })) as { until: object };
      expect(await post(action, { ...input, until })).toMatchObject(spared);
    }
    expect(await names()).toEqual(["refund"]);
  });
});
