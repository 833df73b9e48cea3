/** How long a message's key counts: beyond its job with `keyTtl`, and no longer once a retry discards its wait. */

import { expect, it } from "vitest";
import { stepWorld } from "../../../../support/worlds/test-world.ts";
import { asUndoneEarlier } from "../undone-earlier.ts";

const add = { name: "flow", data: {}, opts: { lane: "a", deadline: "1d" } } as const;

it.each([true, false])("keyTtl outlasts the job, with removeOnComplete %s", async (removeOnComplete) => {
  const seen: unknown[] = [];
  const { queue, world } = stepWorld(async (_, { step }) => seen.push((await step.wait("paid")).data), {
    worker: { removeOnComplete },
  });
  const deliver = async (jobId: string, key: string) => {
    const outcome = await queue.send(jobId, "paid", `${jobId} ${key}`, { add, key, keyTtl: "1m" });
    await world.drain();
    return outcome;
  };
  await deliver("ada", "1");
  await deliver("ada", "2");
  await world.clock.advance("59s");
  expect([await deliver("ada", "1"), await deliver("bob", "1")]).toEqual(["duplicate", "sent"]);
  expect(await queue.send("ada", "paid", 0, { key: "1", keyTtl: "1m" })).toBe("duplicate");
  await world.clock.advance("2s");
  await deliver("ada", "1");
  expect(seen).toEqual(["ada 1", "ada 2", "bob 1", "ada 1"]);
});

it("keyTtl remembers only a message that was accepted", async () => {
  const { queue, worker } = stepWorld(() => {});
  await worker.close();
  const options = { key: "k", keyTtl: "1d" } as const;
  await queue.setLimits({ maxWaiting: 1 });
  const other = await queue.add("flow", {});
  expect(await queue.send("ada", "paid", 1, options)).toBe("gone");
  await expect(queue.send("ada", "paid", 1, { ...options, add: { name: "flow" } })).rejects.toMatchObject({
    code: "backlog_full",
  });
  await queue.remove(other.id);
  await queue.add("flow", {}, { jobId: "ada" });
  expect(await queue.send("ada", "paid", 1, options)).toBe("sent");
  await queue.remove("ada");
  expect(await queue.send("ada", "paid", 1, options)).toBe("duplicate");
});

it("a key that a retry has reopened starts no new job after a cancellation", async () => {
  const { queue, world } = stepWorld(async (_, { step }) => {
    await step.run("hold", () => {}, { undo() {} });
    await step.wait("paid");
    await step.run("ship", () => Promise.reject(new Error("down")), { attempts: 1 });
  });
  const pay = (key: string) => queue.send("ada", "paid", 1, { add, key, keyTtl: "1d" });
  const retry = () => queue.retry("ada", { fromStep: "hold", messages: "discard" });
  for (const act of [() => pay("1"), retry, () => queue.cancel("ada")]) {
    await act();
    await world.drain();
  }
  expect([await pay("1"), await pay("2")]).toEqual(["duplicate", "sent"]);
});

it("rejects a keyTtl that could not work", async () => {
  const { queue } = stepWorld(() => {});
  for (const options of [{ keyTtl: "1ms" }, { key: "k", keyTtl: 0 }, { key: "k".repeat(247), keyTtl: "1ms" }])
    await expect(queue.send("ada", "paid", 1, options)).rejects.toMatchObject({ code: "invalid_option" });
  expect(await queue.send("ada", "paid", 1, { key: "k".repeat(246), keyTtl: "1ms" })).toBe("gone");
});

it.each([
  ["an undo of 0.12.0", "after", undefined],
  ["an undo of 0.12.0", "before", "1d"],
  ["fromStep", "after", "1d"],
  ["fromStep", "before", undefined],
] as const)(
  "a wait that %s discards takes its message again, sent %s the next run",
  { tags: "slow" },
  async (cause, when, keyTtl) => {
    let isDown = true;
    const { queue, world, started, result } = stepWorld(async (_, { step }) => {
      const next = async (name: string) => (await step.wait(name, { for: "go", timeout: "1m" }))?.data ?? "none";
      const kept = await next("kept");
      await step.run("charge", () => 1, cause === "fromStep" ? {} : { undo() {} });
      const again = [await next("first"), await next("second")];
      await step.run("ship", () => (isDown ? Promise.reject(new Error("down")) : 1));
      return [kept, ...again, await next("extra")];
    });
    const job = await started({ attempts: 1 });
    const sendAll = () =>
      Promise.all(["a", "b", "c", "b"].map((key) => queue.send(job.id, "go", key, { key, keyTtl })));
    await sendAll();
    await world.waitForState(job.id, "dead");
    isDown = false;
    await asUndoneEarlier(world);
    if (when === "before") await queue.pause();
    await queue.retry(job.id, { messages: "discard", ...(cause === "fromStep" && { fromStep: "charge" }) });
    await world.clock.advance(10);
    const outcomes = await sendAll();
    await queue.resume();
    if (when === "after") expect(outcomes).toEqual(["duplicate", "sent", "sent", "duplicate"]);
    expect(await result(job)).toEqual(["a", "b", "c", "none"]);
  },
);
