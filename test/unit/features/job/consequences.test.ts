/** A retry or a removal says what it repeats or loses, in one line for each kind. */

import { once } from "node:events";
import { expect, it } from "vitest";
import { outageShop } from "../steps/outage-shop.ts";
import { asUndoneEarlier } from "../steps/undone-earlier.ts";

const lines = (...texts: string[]) => texts.map((text): unknown => expect.stringContaining(text));

it.each([true, false])(
  "a bulk retry with dryRun %s counts the jobs and names the first five",
  { tags: "slow" },
  async (dryRun) => {
    const { queue, world, run, warnings } = outageShop();
    const ids: string[] = [];
    for (let count = 0; count < 8; count++) ids.push(await run());
    await run("plain");
    await asUndoneEarlier(world);
    await queue.send(ids[7]!, "paid", 1, { ifDead: "keep" });
    for (const id of ids.slice(6)) await queue.cancel(id);
    expect(await queue.retryJobs({}, { dryRun, messages: "redeliver" })).toBe(7);
    const six = `6 jobs (${ids.slice(0, 5).join(", ")}, ...)`;
    expect(warnings).toEqual(lines(`skips 1 job (${ids[7]}) with unread`, `undone in ${six}`));
  },
);

it("is silent about a retry that does not happen, or repeats only a clean-up", async () => {
  const { queue, run, down, warnings, finished } = outageShop();
  expect(await queue.retry(await run(), "completed")).toBe("not_completed");
  down.add("refund");
  const { id } = await finished({ id: await run() }, "dead");
  expect([await queue.retry(id, { cleanUp: true }), warnings]).toEqual(["ok", []]);
});

it.each([true, false])("says that a child loses its messages (its call is redone: %s)", async (isRedone) => {
  const { queue, world, run, warnings } = outageShop((call) => ({
    async parent(_, { step }) {
      await step.run("hold", call("hold"), isRedone ? { undo: call("release") } : {});
      await step.call("order", { queueName: "q", name: "order", opts: { jobId: "child" } });
    },
  }));
  const id = await run("parent");
  for (const name of ["ada", "bob"]) await queue.send("child", "sign", name);
  await world.clock.advance(10);
  await asUndoneEarlier(world);
  const retry = queue.retry(id, { messages: "redeliver" });
  if (!isRedone) await expect(retry).rejects.toMatchObject({ details: { reason: "has_messages", isCalled: true } });
  await retry.catch(() => {});
  expect(warnings).toEqual(isRedone ? lines("undone in 1 job", `calls of 1 job (${id})`) : []);
});

it.each(["removeJobs", "clean"] as const)(
  "%s keeps only the job with a failed refund",
  { tags: "slow" },
  async (by) => {
    const { queue, run, down, warnings, finished } = outageShop();
    await run();
    down.add("refund");
    const { id } = await finished({ id: await run() }, "dead");
    expect([await queue[by]({ state: "dead" }), warnings]).toEqual([1, lines(`spares 1 job (${id})`)]);
  },
);

it.each(["removeJobs", "drain"])("%s names a job with pending undos, but not a spared or completed one", async (by) => {
  const { queue, world, run, down, warnings } = outageShop();
  down.clear();
  await run();
  const { id } = await queue.add("order", {}, { lane: "ada" });
  await world.clock.advance(10);
  expect([await queue.removeJobs({ state: ["scheduled", "completed"] }), warnings]).toEqual([1, []]);
  expect([await queue.drain({ suspended: true }), warnings]).toEqual([0, []]);
  if (by === "drain") await queue.drain({ scheduled: true, suspended: true });
  else await queue.removeJobs({ state: "scheduled" }, { suspended: true });
  expect([await queue.getState(id), warnings]).toEqual(["scheduled", lines(`spares 1 job (${id})`)]);
});

it.each([
  ["the step's", undefined],
  ["its own", undefined],
  ["its own", "ship"],
])("redelivers a message that followed a caught failure (%s error, %s)", async (whose, fromStep) => {
  const { queue, world, run, down, warnings, finished } = outageShop((call) => ({
    async review(_, { step }) {
      const failure = await step.run("ship", call("ship")).catch((error: unknown) => error);
      await step.wait("sign");
      if (failure instanceof Error) throw whose === "its own" ? new Error("not shipped") : failure;
    },
  }));
  const id = await run("review");
  await queue.send(id, "sign", "ada");
  await finished({ id }, "dead");
  down.clear();
  await queue.retry(id, { messages: "redeliver", fromStep });
  await world.clock.advance(10);
  expect([await queue.getState(id), warnings]).toEqual(["completed", []]);
});

it("a bulk retry without onSkip says how many jobs it has left dead, and why", async () => {
  const { queue, run, down, warnings, recover } = outageShop();
  down.add("ship");
  await run();
  await run();
  await queue.cancel(await run("plain"));
  expect(await queue.retryJobs({}, { messages: "redeliver" })).toBe(0);
  expect(warnings.splice(0)).toEqual([
    expect.stringContaining("skips 2 dead job(s) (2 rejected). List them with onSkip"),
  ]);
  expect(await recover()).toEqual([0, "rejected", "rejected", "cancelled"]);
  expect(warnings).toEqual([]);
});

it("obliterate needs force while a refund has failed", async () => {
  const { queue, run, down, finished } = outageShop();
  down.add("refund");
  const { id } = await finished({ id: await run() }, "dead");
  await queue.pause();
  await expect(queue.obliterate()).rejects.toMatchObject({ code: "would_lose_work", details: { id } });
  await queue.obliterate({ force: true });
  expect(await queue.getState(id)).toBe("absent");
});

it.each(["scheduled", "pending", "active"])("obliterate needs force while a charged order is %s", async (state) => {
  const { queue, run } = outageShop((call) => ({
    async charged(_, { step, signal }) {
      await step.run("charge", call("charge"), { undo: call("refund") });
      await (state === "active" ? step.run("ship", () => once(signal, "abort")) : step.wait("go"));
    },
  }));
  const id = await run("charged");
  await queue.pause();
  if (state === "pending") await queue.send(id, "go", {});
  expect(await queue.getState(id)).toBe(state);
  await expect(queue.obliterate()).rejects.toMatchObject({ code: "would_lose_work", details: { id } });
  await queue.obliterate({ force: true });
});

it("obliterate finds a failed refund behind any number of other failures", { tags: "slow" }, async () => {
  const { queue, world, run, down, finished } = outageShop();
  down.add("refund");
  await queue.addBulk(Array.from({ length: 21_000 }, () => ({ name: "plain", data: {} })));
  await world.drain();
  const { id } = await finished({ id: await run() }, "dead");
  await queue.pause();
  await expect(queue.obliterate()).rejects.toMatchObject({ code: "would_lose_work", details: { id } });
  expect(await queue.getJobCounts("dead")).toEqual({ dead: 21_001 });
});

it.each([
  [true, 0],
  [false, 1],
])("an unread ask with readOnly: %s causes %i warnings when its job is skipped", async (readOnly, count) => {
  const { queue, world, run, recover, warnings } = outageShop(() => ({ idle: (_, { step }) => step.wait("go") }));
  const id = await run("idle");
  const asked = queue.ask(id, "status", 1, { readOnly, timeout: 10 }).catch(() => {});
  await world.clock.advance("5s");
  await asked;
  await queue.cancel(id);
  await world.clock.advance(10);
  expect([await recover(), warnings.length]).toEqual([[0, "cancelled"], count]);
});

it("after a refund in a catch block, a retry needs fromStep, and then warns of paying twice", async () => {
  const { queue, run, warnings } = outageShop((call) => ({
    async manual(_, { step }) {
      await step.run("charge", call("charge"));
      await step.run("ship", call("ship")).catch(async (error: unknown) => {
        await step.run("refund", call("refund"));
        throw error;
      });
    },
  }));
  const id = await run("manual");
  await expect(queue.retry(id)).rejects.toThrow("as fromStep");
  await queue.retry(id, { fromStep: "charge" });
  expect(warnings).toEqual(lines("can pay twice"));
});
