/** No bulk retry runs work that a user has cancelled, before or after the job's death. */

import { expect, it, vi } from "vitest";
import type { JobFilter } from "../../../../src/index.ts";
import { outageShop } from "../steps/outage-shop.ts";
import { untilAborted } from "../steps/step-functions.ts";
import { asUndoneEarlier } from "../steps/undone-earlier.ts";

it.each(["order", "plain"])("a dead %s job keeps its cancellation until a single retry", async (name) => {
  const { queue, world, run, recover, down, finished } = outageShop();
  const id = await run(name);
  await asUndoneEarlier(world);
  expect(await queue.cancel(id)).toBe("gone");
  expect((await queue.getJob(id))?.deathReason).toBe("failed");
  expect((await queue.explain(id)).text).toContain("has also been cancelled");
  expect(await queue.send(id, "sign", "eve", { ifDead: "keep" })).toBe("finished");
  expect(await recover()).toEqual([0, "cancelled"]);
  down.add("ship");
  await queue.retry(id, { messages: "redeliver" });
  await finished({ id }, "dead");
  await asUndoneEarlier(world);
  expect(await recover()).toEqual([1]);
  expect(await queue.getState(id)).toBe("completed");
});

it("skips a plain job that was cancelled while it ran, but not one that missed its deadline", async () => {
  const { queue, world, run } = outageShop(() => ({ slow: (_, context) => untilAborted(context as never) }));
  const cancelled = await run("slow");
  await run("slow", { deadline: "1s" });
  await queue.cancel(cancelled);
  await world.clock.advance("1m");
  const onSkip = vi.fn();
  expect(await queue.retryJobs({}, { dryRun: true, onSkip })).toBe(1);
  expect(onSkip.mock.calls).toEqual([[{ id: cancelled, reason: "cancelled", cause: undefined }]]);
});

it.each<[JobFilter, object, unknown[]]>([
  [{ tag: "ada" }, {}, [1, "cancelled"]],
  [{ lane: "ada" }, {}, [1, "cancelled"]],
  [{ name: "order" }, {}, [1, "cancelled"]],
  [{ tag: "ada" }, { dryRun: true }, [2]],
  [{ tag: "ada", state: "scheduled" }, {}, [2]],
  [{ tag: "ada", retrying: true }, {}, [2]],
])("after cancelJobs(%o, %o) of a dead job, a bulk retry gives %j", async (filter, options, outcome) => {
  const { queue, world, run, recover } = outageShop();
  await run("order", { tags: ["ada"], lane: "ada" });
  await asUndoneEarlier(world);
  await run("plain", { tags: ["bob"], lane: "bob" });
  expect(await queue.cancelJobs(filter, options)).toBe(0);
  expect(await recover()).toEqual(outcome);
});

it("a cancellation during a refund outlasts the retry of that refund", async () => {
  const { queue, run, recover, down, done, finished } = outageShop();
  down.add("refund");
  const id = await run();
  expect(await queue.getState(id)).toBe("scheduled");
  expect(await queue.cancelJobs({ name: "order" })).toBe(0);
  expect(await finished({ id }, "dead")).toMatchObject({ deathReason: "failed", cleanUp: "failed" });
  expect(await recover()).toEqual([0, "clean_up_failed"]);
  await queue.retry(id, { cleanUp: true });
  await finished({ id }, "dead");
  expect([await recover(), done]).toEqual([
    [0, "cancelled"],
    ["charge", "refund"],
  ]);
});

it("stops a dead workflow's unfinished child, which a single retry runs after all", async () => {
  const { queue, world, run, down, done, finished } = outageShop((call) => ({
    parent: (_, { step }) =>
      Promise.all([step.call("child", { queueName: "q", name: "child" }), step.run("ship", call("ship"))]),
    child: (_, { step }) => step.sleep("later", "1m").then(() => step.run("mail", call("mail"))),
  }));
  const id = await run("parent");
  expect(await queue.cancel(id)).toBe("gone");
  await world.clock.advance("2m");
  expect(done).toEqual([]);
  down.clear();
  await queue.retry(id);
  await finished({ id });
  expect(done.toSorted()).toEqual(["mail", "ship"]);
});

const family = () =>
  outageShop(() => ({
    parent: (_, { children }) => children.run({ part: { queueName: "q", name: "plain" } }),
  }));

it.each(["parent", "plain"])("skips both a parent and its child if the %s job is cancelled", async (name) => {
  const { queue, run, recover } = family();
  await run("parent");
  await queue.cancelJobs({ name });
  expect(await recover()).toEqual([0, "cancelled", "cancelled"]);
});

it("respects a cancellation that arrives after the bulk retry has checked a parent", async () => {
  const { queue, world, run, down } = family();
  const id = await run("parent");
  const act = world.connection.act.bind(world.connection);
  vi.spyOn(world.connection, "act").mockImplementation(async (...call) => {
    if (call[0] === "FEDIT" && call[2][2]?.endsWith("wait") === true) await queue.cancel(id);
    return await act(...call);
  });
  down.clear();
  expect([await queue.retryJobs({ id }), await queue.getState(id)]).toEqual([0, "dead"]);
});

it("skips the earlier jobs of a cancelled jobId", async () => {
  const { queue, world, recover } = outageShop();
  for (const name of ["a", "b", "c", "d", "e", "f"]) await queue.send("cart", "sign", name, { add: { name: "order" } });
  await world.clock.advance(10);
  await asUndoneEarlier(world);
  await queue.cancel("cart");
  expect(await recover()).toEqual([0, "cancelled", "cancelled", "cancelled"]);
});

it.each([false, true])("cancelJobs follows a lane's successor (too many jobs for a snapshot: %s)", async (isLarge) => {
  const { queue, world } = outageShop(() => ({
    chat: (_, { step }) => step.wait("line").then(() => step.sleep("work", "1m")),
  }));
  for (const line of [1, 2, 3])
    await queue.send("chat", "line", line, { add: { name: "chat", opts: { lane: "ada" } } });
  await world.clock.advance("30s");
  const act = world.connection.act.bind(world.connection);
  let cancels = 0;
  vi.spyOn(world.connection, "act").mockImplementation(async (...call) => {
    if (call[0] === "CANCEL" && cancels++ === 0) await world.clock.advance("1m");
    return call[0] === "LANEJOBS" && isLarge ? -1 : await act(...call);
  });
  const command = vi.spyOn(world.connection, "command");
  expect(await queue.cancelJobs({ lane: "ada" })).toBe(1);
  if (!isLarge) expect(command.mock.calls.filter(([[name]]) => name === "SCAN")).toEqual([]);
  expect(await queue.cancelJobs({ lane: "ada" }, { dryRun: true })).toBe(0);
});

it.each([
  ["inStep", "ada", ["has called it"]],
  ["inHandler", "ada", ["may be the caller"]],
  ["inStep", "bob", []],
])("cancelJobs in the job %s with the tag %s warns %j", async (name, tag, texts) => {
  const cancel = (): Promise<number> => queue.cancelJobs({ tag: "ada" });
  const { queue, run, warnings } = outageShop(() => ({
    slow: (_, context) => untilAborted(context as never),
    inStep: (_, { step }) => step.run("stop", cancel),
    inHandler: async () => await cancel(),
  }));
  await run("slow", { tags: ["ada"] });
  await run(name, { tags: [tag] });
  expect(warnings).toEqual(texts.map((text): unknown => expect.stringContaining(text)));
});

/** An order that is refunded when its shipment, two calls below it, dies. */
const callingOrder = () =>
  outageShop((call) => ({
    async parent(_, { step }) {
      await step.run("charge", call("charge"), { undo: call("refund") });
      await step.call("fulfil", { queueName: "q", name: "fulfil" });
    },
    fulfil: (_, { step }) => step.call("ship", { queueName: "q", name: "plain", opts: { jobId: "shipment" } }),
  }));

it.each(["fulfil", "plain"])("skips a workflow whose retry would replace its cancelled %s job", async (name) => {
  const { queue, world, run, recover, done } = callingOrder();
  await run("parent");
  await asUndoneEarlier(world);
  await queue.cancelJobs({ name });
  expect(await recover()).toEqual([0, "cancelled", "cancelled", "cancelled"]);
  expect(done).toEqual(["charge", "refund"]);
});

it("skips the dead descendants of a cancelled workflow that has been removed", async () => {
  const { queue, run, recover } = callingOrder();
  const id = await run("parent");
  await queue.cancel(id);
  await queue.remove(id);
  expect(await recover()).toEqual([0, "cancelled", "cancelled"]);
});

it("stops a failed descendant that was retried before its dead workflow was cancelled", async () => {
  const { queue, world, run, down, done, finished } = callingOrder();
  const id = await run("parent");
  await queue.pause();
  down.clear();
  expect(await queue.retry("shipment", { force: true })).toBe("ok");
  await queue.cancel(id);
  await queue.resume();
  await world.clock.advance("1m");
  expect(done).toEqual(["charge", "refund"]);
  await queue.retry(id, { fromStep: "charge" });
  await finished({ id });
  expect(done).toEqual(["charge", "refund", "charge", "ship"]);
});
