/** Many parallel steps that each need a permit. */

import { expect, it, vi } from "vitest";
import type { LimiterOptions } from "../../../../src/features/limiter/limiter-options.ts";
import type { Step } from "../../../../src/index.ts";
import { setup } from "./limited-world.ts";

type Workflow = (step: Step, pages: (count: number, ms: number) => Promise<unknown>) => Promise<unknown>;

/** The job `import` runs the workflow, and any other makes one call. */
function importer(limits: LimiterOptions, workflow: Workflow) {
  const made = setup(limits);
  const limiter = made.limiterOf();
  const start = () =>
    made.work("a", async ({ name, data }, context) => {
      if (name !== "import") return await limiter.run(context, () => made.call("other", Number(data)));
      const { step } = context;
      const page = (at: number, ms: number) =>
        step.run(`page ${ms} ${at}`, () => limiter.run(context, () => made.call("page", ms)));
      await step.version(1);
      await workflow(step, (count, ms) => Promise.all(Array.from({ length: count }, (_, at) => page(at, ms))));
    });
  async function begin(opts = {}) {
    await made.queue("a").add("import", 0, opts);
    await made.world.advance(50);
  }
  const count = (name: string) => made.names().filter((each) => each === name).length;
  return { ...made, worker: start(), start, begin, count };
}

it("only one of them asks at a time, and no permit stays unused", async () => {
  const { world, begin, seen } = importer({ concurrency: 10 }, (_, pages) => pages(60, 2500));
  const act = vi.spyOn(world.engine, "act");
  await begin();
  await world.advance(15_200);
  expect(act.mock.calls.filter(([command]) => command === "PTAKE").length).toBeLessThan(6 * 60);
  expect(seen.completed).toBe(1);
});

it.each([{}, { maxWait: 5000 }])("waiting behind the others does not count towards a timeout (%j)", async (wait) => {
  const { world, begin, seen, count } = importer({ concurrency: 2, ...wait }, (_, pages) => pages(30, 200));
  await begin({ timeout: 1000 });
  await world.advance(3500);
  expect([count("page"), seen.completed]).toEqual([30, 1]);
});

it("they do not give way to less urgent jobs of their lane", async () => {
  const { world, begin, add, count } = importer({ concurrency: 10 }, (_, pages) => pages(100, 200));
  await begin({ priority: 1 });
  await add("a", 30, 5000, { priority: 10 });
  await world.advance(2500);
  expect(count("page")).toBe(100);
});

it.each([true, false])("they take turns with another tenant beside a long step (with a permit: %s)", async (holds) => {
  const made = importer({ concurrency: 5 }, (step, pages): Promise<unknown> => {
    return Promise.all([holds ? pages(1, 9000) : step.run("render", () => made.world.pause(9000)), pages(80, 200)]);
  });
  await made.begin({ lane: "acme" });
  await made.add("a", 130, 400, { lane: "globex" });
  await made.world.advance(8900);
  expect(made.count("page")).toBe(80 + Number(holds));
  expect(made.names().lastIndexOf("page")).toBeGreaterThan(100);
  await made.world.advance(200);
});

it.each([
  [1, 3],
  [20, 0],
])("beside a long step and a backlog of priority 10, priority %i makes %i calls", async (priority, calls) => {
  const made = importer({ concurrency: 2 }, (step, pages): Promise<unknown> => {
    return Promise.all([step.run("render", () => made.world.pause(3000)), pages(3, 200)]);
  });
  await made.add("a", 20, 400, { priority: 10 });
  await made.world.advance(50);
  await made.begin({ priority });
  await made.world.advance(2900);
  expect(made.count("page")).toBe(calls);
});

it.each([200, 3000])("a closing worker hands over the steps behind calls of %i ms", async (ms) => {
  const { world, begin, worker, start, count, seen } = importer({ concurrency: 2 }, (_, pages) => pages(10, ms));
  await begin();
  const closed = worker.close();
  await world.advance(2 * ms + 100);
  expect(count("page")).toBeLessThanOrEqual(4);
  await closed;
  start();
  await world.advance(4 * ms + 2000);
  expect([count("page"), seen.completed]).toEqual([10, 1]);
});

it("steps that lose a race do not wait for those ahead of them", async () => {
  const made = importer({ concurrency: 1 }, async (step, pages): Promise<void> => {
    const ahead = pages(2, 3000);
    await step.race("race", { pages: () => pages(3, 10), late: () => step.sleep("late", 100) });
    await step.run("next", () => made.call("next"));
    await ahead;
  });
  await made.begin();
  await made.world.advance(200);
  expect(made.names()).toEqual(["page", "next"]);
  await made.world.advance(6000);
  expect(made.names()).toEqual(["page", "next", "page"]);
});

it("under maxWait, they share a refusal that came without a wait", async () => {
  const limits = { rate: { max: 5, duration: 5000 }, maxWait: 1000 };
  const { world, begin, seen, count } = importer(limits, (_, pages) => pages(30, 10));
  const act = vi.spyOn(world.engine, "act");
  await begin();
  await world.advance(26_000);
  expect([count("page"), seen.completed]).toEqual([30, 1]);
  expect(act.mock.calls.filter(([command]) => command === "PTAKE").length).toBeLessThan(45);
});
