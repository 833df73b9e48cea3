/** Bulk actions send plain jobs a page at a time, and keep their rules while workers run. */

import { expect, it, vi } from "vitest";
import { snapshot } from "../../../../conformance/key-scan.ts";
import type { JobOptions, Queue } from "../../../../src/index.ts";
import { json, withEncryption } from "../../../../src/integrations/codec/index.ts";
import { openWorld, stepWorld } from "../../../support/worlds/test-world.ts";

function setup() {
  const ran: unknown[] = [];
  const tools = stepWorld(async ({ name, data }, { step }) => {
    if (name === "workflow") await step.run("charge", () => 1);
    ran.push(data);
    throw new Error("down");
  });
  const { world, queue } = tools;
  const add = (length: number, opts: JobOptions = {}, data: unknown = 0) =>
    queue.addBulk(Array.from({ length }, () => ({ name: "a", data, opts: { attempts: 1, ...opts } })));
  const act = world.connection.act.bind(world.connection);
  const spy = vi.spyOn(world.connection, "act");
  const calls = (wanted: string) => spy.mock.calls.filter(([command]) => command === wanted).map(([, , args]) => args);
  return { ...tools, ran, add, act, spy, calls };
}

it.each<[string, string, (queue: Queue) => Promise<number>]>([
  ["retryJobs", "FEDIT", (queue) => queue.retryJobs({})],
  ["promoteJobs", "BULK", (queue) => queue.promoteJobs({ name: "a" })],
  ["cancelJobs", "BULK", (queue) => queue.cancelJobs({ state: "scheduled" })],
  ["removeJobs", "CLEAN", (queue) => queue.removeJobs({ state: ["pending", "scheduled"] })],
])("%s sends no command for a single job", async (name, command, action) => {
  const { world, queue, worker, add, spy, calls } = setup();
  await add(300, name === "retryJobs" ? {} : { delay: "1h" });
  await world.drain();
  await worker.close();
  spy.mockClear();
  const reads = vi.spyOn(world.connection, "command");
  expect(await action(queue)).toBe(300);
  expect(calls(command).length).toBeGreaterThanOrEqual(3);
  expect(spy.mock.calls.length + reads.mock.calls.length).toBeLessThan(25);
});

it("does not retry a job twice that dies again during the call", async () => {
  const { world, queue, ran, add, act, spy } = setup();
  await add(250);
  await world.drain();
  const first = await queue.add("workflow", 1, { attempts: 1 });
  await world.drain();
  spy.mockImplementation(async (command, keys, args) => {
    const reply = await act(command, keys, args);
    if (args[0] !== "plain") return reply;
    // The scan now has room for a job that it has seen.
    await queue.remove(first.id);
    await world.clock.advance(1);
    return reply;
  });
  expect(await queue.retryJobs({})).toBe(250);
  await world.drain();
  expect(ran).toHaveLength(501);
});

it("lets no plain job overtake a workflow in an ordered lane", async () => {
  const { world, queue, ran, add } = setup();
  await queue.setLimits({ lanes: { ordered: true, onDead: "continue" } });
  const lane = { lane: "account", attempts: 1 };
  await add(12, lane, "before");
  await queue.add("workflow", "workflow", lane);
  await add(12, lane, "after");
  await world.drain();
  const order = ran.splice(0);
  expect(await queue.retryJobs({})).toBe(25);
  await world.drain();
  expect(ran).toEqual(order);
});

it("cancels a job as a workflow that has become one since it was found", async () => {
  const { world, queue, add, act, spy } = setup();
  const [, second] = await add(3, { delay: "1h" });
  spy.mockImplementation(async (command, keys, args) => {
    if (command === "BULK") await world.connection.command(["HSET", `emq:{q}:job:${second!.id}`, "steps", "started"]);
    return await act(command, keys, args);
  });
  await queue.pause();
  expect(await queue.cancelJobs({ name: "a" })).toBe(3);
  expect((await queue.searchJobs({})).jobs).toMatchObject([{ id: second!.id, isCancelled: true }]);
});

it("removes large jobs in smaller calls, and sends each job with its own state only", async () => {
  const { queue, worker, add, calls } = setup();
  await worker.close();
  await add(30, {}, "x".repeat(70_000));
  await add(2, { lane: "a" });
  await add(3, { lane: "a", delay: "1h" });
  expect(await queue.removeJobs({ state: ["pending", "scheduled", "awaiting_children"] })).toBe(35);
  const sent = calls("CLEAN").map(([state, ...rest]) => `${state} ${rest.length - 1}`);
  expect(sent).toEqual(["pending 20", "pending 10", "pending 2", "scheduled 3"]);
});

it("stores no readable reason when it cancels the plain jobs of an encrypted queue", async () => {
  const world = openWorld();
  const queue = world.queue("q", { codec: withEncryption(json, { keys: [{ id: "k", key: new Uint8Array(32) }] }) });
  await queue.keepEvents({ maxBytes: 100_000 });
  await queue.addBulk(Array.from({ length: 12 }, () => ({ name: "a", data: 0 })));
  expect(await queue.cancelJobs({ name: "a" }, { reason: "Asked by Ada" })).toBe(12);
  const stored = JSON.stringify([...(await snapshot(world.connection, "emq:{q}:"))]);
  expect(stored).toContain("cancelled");
  expect(stored).not.toContain("Asked by Ada");
});

it("removes half as many jobs in a call while the queue emits events", async () => {
  const { queue, worker, add, calls } = setup();
  await worker.close();
  await queue.keepEvents({ maxBytes: 1e6 });
  await add(100);
  expect(await queue.removeJobs({ state: "pending" })).toBe(100);
  expect(calls("CLEAN").map((args) => args.filter((arg) => arg.startsWith("JOB")).length)).toEqual([50, 50]);
});

it.each<[string, string, (queue: Queue) => Promise<unknown>]>([
  ["removeJobs", "CLEAN", (queue) => queue.removeJobs({ state: "completed" })],
  ["obliterate", "OBLITERATE", (queue) => queue.obliterate({ force: true })],
])("%s takes fewer jobs in a call if their results are large", async (_, command, action) => {
  const callsFor = async (resultBytes: number) => {
    const { world, queue, worker } = stepWorld(() => "r".repeat(resultBytes));
    await queue.addBulk(Array.from({ length: 60 }, () => ({ name: "a", data: 0, opts: { removeOnComplete: false } })));
    await world.drain();
    await worker.close();
    const spy = vi.spyOn(world.connection, "act");
    await action(queue);
    return spy.mock.calls.filter(([sent]) => sent === command).length;
  };
  expect(await callsFor(1)).toBe(1);
  expect(await callsFor(300_000)).toBeGreaterThan(1);
});
