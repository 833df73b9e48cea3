/** Of two retries of one job, the slower leaves it alone, even if it has died again meanwhile. */

import { expect, it, vi } from "vitest";
import type { Queue } from "../../../../src/index.ts";
import { type Code, child, loggedShop } from "../steps/logged-shop.ts";

type Retry = (queue: Queue, id: string) => Promise<unknown>;

const RETRY_STEPS = ["retry", "plain", "redeliver"];

/** Counts the runs of a job that always fails, for two retries of which the first stalls at one command. */
async function overlap(flow: (fail: () => never) => Code, retry: Retry, stallAt: "listing" | "write" | "reply") {
  let runs = 0;
  const fail = () => {
    runs += 1;
    throw new Error("HTTP 503");
  };
  const { queue, engine, run, settled } = loggedShop({ flow: flow(fail), parcel: fail });
  const id = await run();
  await settled(queue.send(id, "go").catch(() => {}));
  const [stalled, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const act = engine.act.bind(engine);
  const spy = vi.spyOn(engine, "act").mockImplementation(async (...call) => {
    const [command, , [step = "", valueCount]] = call;
    // A single retry starts with this call, so it has chosen nothing yet. For a plain job, it is the only one.
    const isFirstCall = step === "plain" && valueCount === "1";
    const isWrite = command === "FEDIT" && RETRY_STEPS.includes(step) && !isFirstCall;
    if (stallAt === "listing" ? command !== "PLAINJOBS" : !isWrite) return await act(...call);
    spy.mockRestore();
    const reply = stallAt === "reply" ? await act(...call) : undefined;
    stalled.resolve();
    await released.promise;
    return reply ?? (await act(...call));
  });
  const slow = retry(queue, id);
  await stalled.promise;
  await settled(retry(queue, id));
  expect([runs, await queue.getState(id)]).toEqual([2, "dead"]);
  released.resolve();
  const outcome = await settled(slow);
  const afterBoth = runs;
  await settled(retry(queue, id));
  return { outcome, afterBoth, afterThird: runs };
}

const plain = (fail: () => never): Code => fail;
const workflow =
  (fail: () => never): Code =>
  async (step) => {
    await step.wait("go");
    await step.run("ship", fail);
  };
const parent =
  (): Code =>
  (_step, _work, { children }) =>
    children.run({ parcel: child("parcel") });
const bulk: Retry = (queue) => queue.retryJobs({ name: "flow" });
const rerun: Retry = (queue) => queue.retryJobs({ name: "flow" }, { fromStep: "go", messages: "redeliver" });

it.each([
  ["a plain job", plain, bulk],
  ["a workflow", workflow, bulk],
  ["a parent", parent, bulk],
  ["a rerun with messages", workflow, rerun],
] as const)("two bulk retries run %s once, and a later one runs it again", async (_, flow, retry) => {
  for (const stallAt of ["listing", "write"] as const)
    expect(await overlap(flow, retry, stallAt)).toEqual({ outcome: 0, afterBoth: 2, afterThird: 3 });
});

it.each([
  ["a workflow", workflow],
  ["a parent", parent],
] as const)("two single retries run %s once", async (_, flow) => {
  const retry: Retry = (queue, id) => queue.retry(id);
  expect(await overlap(flow, retry, "write")).toEqual({ outcome: "not_dead", afterBoth: 2, afterThird: 3 });
});

it("two single retries at once run a plain job once", async () => {
  const { queue, run, settled } = loggedShop({ flow: () => Promise.reject(new Error("HTTP 503")) });
  const id = await run();
  expect(await settled(Promise.all([queue.retry(id), queue.retry(id)]))).toEqual(["ok", "not_dead"]);
});

it("a bulk retry leaves a parent alone that has run since it was found to have children", async () => {
  expect(await overlap(parent, bulk, "reply")).toEqual({ outcome: 0, afterBoth: 2, afterThird: 3 });
});

it("two retries of a flow run its child once", async () => {
  const retry: Retry = async (queue, id) => (await queue.retryFlow(id)).outcome;
  expect(await overlap(parent, retry, "write")).toEqual({ outcome: "not_dead", afterBoth: 2, afterThird: 3 });
});

it("retries a job in the millisecond of its death", async () => {
  const { queue, world } = loggedShop({});
  await queue.add("ship", {});
  await world.drain();
  expect(await queue.retryJobs({})).toBe(1);
});
