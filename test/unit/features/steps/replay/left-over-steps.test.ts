/** A job completes only after the steps that nothing has awaited, and undoes nothing while it waits for them. */

import { expect, it } from "vitest";
import type { StepContext } from "../../../../../src/index.ts";
import { blockingShop, type Code } from "../blocking/blocking-shop.ts";

const ITEMS = ["ship", "mail"];

/** Charges, lets `leave` start some steps, and returns after a last one. The provider `ship` is down. */
const order =
  (leave: Code): Code =>
  async (step, tools) => {
    await tools.charge();
    await leave(step, tools);
    await step.run("last", () => {});
    return "result";
  };

const bare: Code = (step, { work }) => void step.run("ship", work("ship"));

it.each<[string, string[], Code]>([
  ["a step without await", ["ship"], bare],
  [
    "a chain of steps",
    ["ship", "mail"],
    (step, { work }) => void step.run("ship", work("ship")).then(() => step.run("mail", work("mail"))),
  ],
  [
    "the async callbacks of forEach",
    ["mail", "after mail", "ship", "after ship"],
    (step, { work }) =>
      // oxlint-disable-next-line typescript/no-misused-promises -- the mistake under test
      ITEMS.forEach(async (item) => {
        await step.run(item, work(item));
        await step.sleep(`rest ${item}`, "10s");
        await step.run(`after ${item}`, work(`after ${item}`));
      }),
  ],
])("waits for %s", async (_, effects, leave) => {
  const { place, read, down, done, clock } = blockingShop(order(leave));
  const id = await place();
  expect((await read(id)).state).toBe("scheduled");
  down.clear();
  await clock.advance("11m");
  expect(await read(id)).toMatchObject({ state: "completed", returnValue: "result" });
  expect(done).toEqual(["charge", ...effects]);
});

it.each<[string, Code]>([
  ["has a catch", (step, { work }) => void step.run("ship", work("ship")).catch(() => {})],
  ["is a child job", (step, { job }) => void step.call("ship", job("pack", { delay: "1d" }))],
  ["has lost a race", (step, { work }) => Promise.race(ITEMS.map(async (item) => await step.run(item, work(item))))],
  [
    "has lost a race that forEach has collected",
    (step, { work }) => {
      const branches: Promise<unknown>[] = [];
      ITEMS.forEach((item) => void branches.push((async () => await step.run(item, work(item)))()));
      return Promise.race(branches);
    },
  ],
])("does not wait for a step that %s", async (_, leave) => {
  const { place, read } = blockingShop(order(leave));
  expect((await read(await place())).state).toBe("completed");
});

it.each(["cancellation", "deadline"])("a %s ends the wait, and the job completes", async (cause) => {
  const { place, read, queue, done, clock } = blockingShop(order(bare));
  const id = await place(cause === "deadline" ? { deadline: "2m" } : {});
  if (cause === "cancellation") await queue.cancel(id);
  await clock.advance("3m");
  expect({ done, job: await read(id) }).toMatchObject({ done: ["charge"], job: { state: "completed" } });
});

it("a rerun is undone by a cancellation as usual", async () => {
  const { place, queue, after, down, done, deploy } = blockingShop(order(bare));
  const id = await place();
  down.clear();
  await after(queue.retry(id));
  await deploy(order((step) => step.wait("approved").catch(() => {})));
  await after(queue.retry(id, { state: "completed", fromStep: "charge" }));
  await after(queue.cancel(id));
  expect(done).toEqual(["charge", "ship", "charge", "refund"]);
});

it("code that returns before its stored steps keeps its undos", async () => {
  const waiting: Code = (step, tools) => Promise.resolve(bare(step, tools)).then(() => step.wait("approved"));
  const { place, queue, after, deploy, done, clock } = blockingShop(order(waiting));
  const id = await place();
  await deploy((step, tools) => tools.charge().then(() => bare(step, tools)));
  await clock.advance("11m");
  await after(queue.cancel(id));
  expect(done).toEqual(["charge", "refund"]);
});

it.each<[string, number, (context: StepContext, slow: Promise<void>) => unknown]>([
  ["a heartbeat ends at its signal", 1, ({ signal }) => new Promise((end) => signal.addEventListener("abort", end))],
  ["a slow function without a signal is left alone", 1, (_, slow) => slow],
  ["a slow upload gets more time", 2, ({ signal }, slow) => slow.then(() => signal.throwIfAborted())],
])("%s", async (_, expected, work) => {
  let calls = 0;
  const run = (context: StepContext) => {
    calls += 1;
    return Promise.resolve(work(context, new Promise((end) => shop.clock.after(100_000, end)))).then(() => {});
  };
  const shop = blockingShop(order((step) => void step.run("beside", run)));
  const id = await shop.place();
  await shop.clock.advance("3m");
  const steps = await shop.queue.getSteps(id);
  expect({ calls, state: (await shop.read(id)).state }).toEqual({ calls: expected, state: "completed" });
  expect(steps).toContainEqual(expect.objectContaining({ name: "beside", state: "completed" }));
});
