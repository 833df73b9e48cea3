/** A cancellation holds between a workflow and its children, also once one of them has been retried or deleted. */

import { describe, expect, it } from "vitest";
import { type Context, FlowProducer } from "../../../../src/index.ts";
import { Jobs } from "../../../../src/low-level.ts";
import { outageShop } from "../steps/outage-shop.ts";
import { asUndoneEarlier } from "../steps/undone-earlier.ts";

const SHIPMENT = { queueName: "q", name: "plain", opts: { jobId: "shipment" } };

const FROM_CHARGE = { fromStep: "charge" };

const PARTS = {
  call: ({ step }: Context) => step.call("ship", SHIPMENT),
  nested: ({ step }: Context) => step.call("fulfil", { queueName: "q", name: "fulfil" }),
  children: ({ children }: Context) => children.run({ parcel: SHIPMENT }),
};

/** Runs a workflow whose shipment fails. */
async function setup(work: (context: Context) => Promise<unknown>, isCharged = true) {
  const shop = outageShop((call) => ({
    async parent(_, context) {
      if (isCharged) await context.step.run("charge", call("charge"), { undo: call("refund") });
      await work(context);
    },
    fulfil: (_, { step }) => step.call("ship", { ...SHIPMENT, opts: {} }),
  }));
  return { ...shop, id: await shop.run("parent") };
}

describe.each(["call", "nested", "children"] as const)("a shipment by %s", (part) => {
  it.each([
    ["all jobs", false],
    ["all jobs", true],
    ["the parents", false],
    ["one job", false],
    ["one job", true],
  ])("stays cancelled after the retry of %s (refunded: %s)", async (retried, isCharged) => {
    const { queue, world, id, down, done, recover, finished } = await setup(PARTS[part], isCharged);
    await queue.pause();
    down.clear();
    if (retried !== "one job") await asUndoneEarlier(world);
    const how = isCharged ? FROM_CHARGE : {};
    await (retried === "one job"
      ? queue.retry(id, how)
      : queue.retryJobs(retried === "all jobs" ? {} : { name: "parent" }));
    if (retried === "one job") await world.clock.advance(1);
    await queue.cancelJobs({ name: "plain" });
    await queue.resume();
    expect((await finished({ id }, "dead")).cleanUp).toBe(isCharged ? "done" : undefined);
    expect([(await recover())[0], done]).toEqual([0, isCharged ? ["charge", "refund"] : []]);
    if (isCharged && retried === "one job") await expect(queue.retry(id)).rejects.toThrow("has run an undo");
  });

  it.each([false, true])(
    "runs after a single retry that follows its cancellation (refunded: %s)",
    async (isCharged) => {
      const { queue, id, down, done, finished } = await setup(PARTS[part], isCharged);
      await queue.cancelJobs({ name: "plain" });
      down.clear();
      await queue.retry(id, isCharged ? FROM_CHARGE : {});
      await finished({ id });
      expect(done.at(-1)).toBe("ship");
    },
  );
});

it("a child that is cancelled while its parent redoes earlier steps fails that parent", async () => {
  const { queue, world, id, done, down, finished } = await setup((context) =>
    context.step.sleep("pack", "1m").then(() => PARTS.children(context)),
  );
  await finished({ id }, "dead");
  down.clear();
  await queue.retry(id, FROM_CHARGE);
  await world.clock.advance(10);
  await queue.cancel("shipment");
  await finished({ id }, "dead");
  expect(done).toEqual(["charge", "refund", "charge", "refund"]);
});

it.each([
  ["cancel", [0, "cancelled"]],
  ["remove", [1]],
] as const)("after %s of a waiting child, a bulk retry gives %j", async (action, outcome) => {
  const { queue, world, id, recover, finished } = await setup(({ step }) =>
    step.call("ship", { ...SHIPMENT, opts: { jobId: "shipment", delay: "1m" } }),
  );
  await queue[action]("shipment");
  await finished({ id }, "dead");
  await asUndoneEarlier(world);
  expect(await recover()).toEqual(outcome);
});

const catching = (react: (context: Context) => Promise<unknown>) => (context: Context) =>
  PARTS.call(context).catch(() => react(context));

it.each([
  ["was refunded", [0, "rolled_back"], PARTS.call],
  ["was refunded for a grandchild", [0, "rolled_back", "rolled_back"], PARTS.nested],
  ["was refunded for children.run", [0, "rolled_back"], PARTS.children],
  ["rolled back and completed", [0, "rolled_back"], catching(({ step }) => step.rollback("no"))],
  ["went on and completed", [1], catching(async () => {})],
])("after the removal of a parent that %s, a bulk retry gives %j", async (_, outcome, work) => {
  const { queue, id, recover } = await setup(work);
  expect([await queue.remove(id), await recover()]).toEqual(["ok", outcome]);
});

it("skips the child of a removed parent that refunded in a catch block, until a single retry", async () => {
  const refund = ({ step }: Context) => step.run("refund", () => {}).then(() => Promise.reject(new Error("no parcel")));
  const { queue, world, id, down, recover } = await setup(catching(refund), false);
  await queue.remove(id);
  expect(await recover()).toEqual([0, "rolled_back"]);
  down.add("ship");
  await queue.retry("shipment", { force: true });
  await world.clock.advance(10);
  expect(await recover()).toEqual([1]);
});

it.each(["at once", "after its clean-up", "after force"])("a cancelled parent can be removed %s", async (when) => {
  const { queue, id, recover, finished } = await setup(catching(({ step }) => step.wait("help")));
  if (when === "at once") await queue.pause();
  await queue.cancel(id, "customer", { force: when === "after force" });
  if (when !== "at once") await finished({ id }, "dead");
  expect([await queue.remove(id, { force: when !== "after its clean-up" }), await recover()]).toEqual([
    "ok",
    [0, "cancelled"],
  ]);
});

it.each([false, true])("its child stays dead after 10,000 later cancellations (force: %s)", async (force) => {
  const { queue, world, id, recover, finished } = await setup(catching(({ step }) => step.wait("help")));
  const later = Array.from({ length: 10_000 }, (_, at) => [String(2 ** 50), `other-${at}`]);
  await world.connection.command(["ZADD", "emq:{q}:gindex:withdrawn", ...later.flat()]);
  await queue.cancel(id, "customer", { force });
  await finished({ id }, "dead");
  await queue.remove(id, { force });
  expect(await recover()).toEqual([0, "rolled_back"]);
});

it("the low-level cancel marks a dead workflow, and a worker stops its children", async () => {
  const { world, id, done, down, recover } = await setup(
    ({ step }) =>
      Promise.all([
        step.call("ship", { ...SHIPMENT, opts: { delay: "1m" } }),
        step.run("label", () => Promise.reject(new Error("down"))),
      ]),
    false,
  );
  expect(await new Jobs(world.connection).cancel("q", id, "customer")).toBe("gone");
  down.clear();
  await world.clock.advance("2m");
  expect([done, await recover()]).toEqual([[], [0, "cancelled"]]);
});

it("a second bulk retry does not run the grandchild of a call that the first has redone", async () => {
  const { world, recover, done } = await setup(PARTS.nested);
  await asUndoneEarlier(world);
  await recover();
  expect([await recover(), done]).toEqual([[0], ["charge", "refund", "charge", "ship"]]);
});

it.each(["call", "children"] as const)(
  "a redone call replaces a dead grandchild with a jobId (%s)",
  { tags: "slow" },
  async (part) => {
    const kept = (name: string) => ({ queueName: "q", name, opts: { jobId: name } });
    const { world, run, recover, done } = outageShop((call) => ({
      async parent(_, context) {
        await context.step.run("charge", call("charge"), { undo: call("refund") });
        await PARTS.nested(context);
      },
      async fulfil(_, context) {
        await context.step.call("mail", kept("mail"));
        await context.step.call("reserve", kept("reserve"), { undo: call("release") });
        await PARTS[part](context);
      },
      mail: call("mail"),
      reserve: call("reserve"),
    }));
    await run("parent");
    expect(done.splice(0)).toEqual(["charge", "mail", "reserve", "release", "refund"]);
    await asUndoneEarlier(world);
    await recover();
    expect(done).toEqual(["charge", "reserve", "ship"]);
  },
);

it("a clean-up marks its children once, however often its refund is tried", async () => {
  const { queue, world, run, down, finished } = outageShop((call) => ({
    async parent(_, context) {
      await context.step.run("charge", call("charge"), { undo: call("refund"), undoAttempts: 3, backoff: "1m" });
      await PARTS.call(context);
    },
  }));
  down.add("refund");
  const id = await run("parent");
  const row = `emq:{q}:job:${(await queue.getJob("shipment"))?.id}`;
  expect(await world.connection.command(["HDEL", row, "abandoned"])).toBe(1);
  await finished({ id }, "dead");
  expect(await world.connection.command(["HEXISTS", row, "abandoned"])).toBe(0);
});

it("skips the dead child of a flow's parent that was cancelled while pending", async () => {
  const { world, recover } = outageShop();
  const children = [{ ...SHIPMENT, opts: { onFailure: "ignore" as const } }];
  const flows = new FlowProducer({ connection: world.connection });
  const { job } = await flows.add({ queueName: "idle", name: "report", children });
  await flows.close();
  await world.clock.advance("5m");
  const idle = world.queue("idle");
  expect([await idle.getState(job.id), await idle.cancel(job.id)]).toEqual(["pending", "removed"]);
  expect(await recover()).toEqual([0, "cancelled"]);
});
