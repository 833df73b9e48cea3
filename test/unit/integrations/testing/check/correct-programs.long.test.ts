/** Correct programs pass every fault, whichever features they use and however their scenario waits. */

import assert from "node:assert/strict";
import { setTimeout as realWork } from "node:timers/promises";
import { expect, it } from "vitest";
import {
  defineQueue,
  Limiter,
  RateLimitError,
  snooze,
  typed,
  UnrecoverableError,
  Worker,
  WorkerPool,
} from "../../../../../src/index.ts";
import { checkFaults, type FaultScenario } from "../../../../../src/integrations/testing/index.ts";
import { billing, createFakes, jobs, ordering, shop } from "./scenarios.ts";

const PROGRAMS: Record<string, FaultScenario> = {
  "a snooze after an error": billing(({ pay }, id) => pay.charge(30, id).catch(() => Promise.reject(snooze("1m")))),
  "a rate limit after an error": billing(({ pay }, id) =>
    pay.charge(30, id).catch(() => Promise.reject(new RateLimitError("1m"))),
  ),
  "parallel steps with real I/O in and between them": ordering(async ({ pay }, step) => {
    await realWork(1);
    await Promise.all(
      [1, 2].map((part) => step.run(`pay-${part}`, ({ key }) => realWork(part).then(() => pay.charge(15, key)))),
    );
  }),
  async "a subclass of Worker in a pool, with listeners"(world, tools) {
    const { pay, paid } = createFakes(tools);
    const events: string[] = [];
    const options = { connection: world.connection, pool: new WorkerPool({ concurrency: 1 }) };
    const worker = new (class extends Worker {})(
      shop,
      shop.handlers({ order: (_job, { step }) => step.run("pay", ({ key }) => pay.charge(30, key)) }) as never,
      options,
    );
    worker.on("completed", () => events.push("completed")).on("closed", () => events.push("closed"));
    const running = worker.run();
    await world.queue(shop).addAndWait("order", {});
    await worker.close();
    await running;
    assert.deepEqual([paid(), events], [30, ["completed", "closed"]]);
  },
  async "results that are read after a drain by a manual worker"(world, tools) {
    const { pay } = createFakes(tools);
    world.worker(jobs, (job) => pay.charge(30, job.id).then(() => job.jobId), { autorun: false });
    const queue = world.queue(jobs);
    for (const jobId of ["a", "b"]) await queue.add("bill", {}, { jobId, keepResult: "1m" });
    await world.drain();
    assert.deepEqual([await queue.result("a"), await queue.result("b")], ["a", "b"]);
  },
  async "a limiter whose permit the failed attempt has used"(world, tools) {
    const { pay, paid } = createFakes(tools);
    const limiter = new Limiter("pay", {
      connection: world.connection,
      concurrency: 1,
      rate: { max: 2, duration: "1m" },
    });
    world.worker(jobs, (job, context) => limiter.run(context, () => pay.charge(15, job.id)));
    for (const part of [1, 2]) await world.queue(jobs).add("bill", part);
    await world.drain();
    assert.equal(paid(), 30);
  },
  async "a queue's rate limit that the failed attempt has used"(world, tools) {
    const { pay, paid } = createFakes(tools);
    const limited = defineQueue("limited", { jobs: { bill: {} }, limits: { rate: { max: 2, duration: "1m" } } });
    world.worker(limited, (job) => pay.charge(15, job.id));
    for (const part of [1, 2]) await world.queue(limited).add("bill", part);
    await world.drain();
    assert.equal(paid(), 30);
  },
  async "an ask"(world, tools) {
    const { pay } = createFakes(tools);
    const tills = defineQueue("tills", {
      workflows: { till: { ifExhausted: "block", messages: { buy: typed() }, replies: { buy: typed() } } },
    });
    world.worker(
      tills,
      tills.handlers({
        async till(_job, { step }) {
          const message = await step.wait("buy");
          await step.run("pay", ({ key }) => pay.charge(30, key));
          await step.reply("paid", message, "thanks");
        },
      }),
    );
    assert.equal(await world.queue(tills).ask("1", "buy", {}, { add: { name: "till", data: {} } }), "thanks");
  },
  async "a sleep, a message and a child"(world, tools) {
    const { pay, paid } = createFakes(tools);
    const trials = defineQueue("trials", {
      workflows: { trial: { ifExhausted: "block", messages: { buy: typed() } } },
    });
    world.worker(jobs, (job) => pay.charge(30, job.id));
    world.worker(
      trials,
      trials.handlers({
        async trial(_job, { step }) {
          await step.sleep("trial", "14d");
          await step.run("remind", () => {});
          if (await step.wait("buy", { timeout: "2d" })) await step.call("bill", jobs.job("bill", {}));
        },
      }),
    );
    const { id } = await world.queue(trials).add("trial", {});
    await world.clock.advance("13d");
    await world.advance("2d");
    assert.equal(paid(), 0);
    await world.queue(trials).send(id, "buy", {});
    await world.drain();
    assert.equal(paid(), 30);
  },
  async "a service that fails once by design"(world, tools) {
    const { pay, paid } = createFakes(tools);
    world.worker(jobs, (job) => (job.attempt === 1 ? Promise.reject(new Error("busy")) : pay.charge(30, job.id)));
    await world.queue(jobs).add("bill", {});
    await world.drain({ scheduled: true });
    assert.equal(paid(), 30);
  },
  async "a promise with methods of its own"(world, { service }) {
    const list = service("list", () => Object.assign(Promise.resolve([1]), { all: async () => [1, 2] }));
    world.worker(jobs, async () => [await list(), await list().all()]);
    assert.deepEqual(await world.queue(jobs).addAndWait("bill", {}), [[1], [1, 2]]);
  },
};

it.for(Object.entries(PROGRAMS))("%s", { timeout: 120_000 }, async ([, scenario]) => {
  await expect(checkFaults(scenario)).resolves.toBeUndefined();
});

it("does not count an outage towards the scenario's advance", async () => {
  const scenario: FaultScenario = async (world, tools) => {
    const { pay, paid } = createFakes(tools);
    const queue = world.queue(jobs);
    world.worker(jobs, async (job) => {
      await pay.charge(15, job.id);
      if (job.data === "first") await queue.add("bill", "second", { delay: "1m" });
    });
    await queue.add("bill", "first", { delay: "1m" });
    await world.advance("3m");
    assert.equal(paid(), 30);
  };
  await expect(checkFaults(scenario, { only: "outage at bill/pay.charge" })).resolves.toBeUndefined();
});

it("does not crash a worker that is closing, because nothing would restart it", async () => {
  const scenario: FaultScenario = async (world, tools) => {
    const { pay, paid } = createFakes(tools);
    const worker = world.worker(jobs, async (job): Promise<void> => {
      void worker.close();
      await pay.charge(30, job.id);
    });
    await world.queue(jobs).addAndWait("bill", {});
    assert.equal(paid(), 30);
  };
  await expect(checkFaults(scenario, { only: "crash at bill/pay.charge" })).rejects.toThrow("matches no fault");
});

it("accepts a scenario that undoes everything, if it asserts that the job fails", async () => {
  const scenario: FaultScenario = async (world, tools) => {
    const { pay, paid } = createFakes(tools);
    tools.atEnd(() => assert.equal(paid(), 0));
    const handlers = shop.handlers({
      async order(_job, { step }) {
        await step.run("pay", ({ key }) => pay.charge(30, key), { undo: ({ stepKey }) => pay.refund(stepKey) });
        throw new UnrecoverableError("No such address");
      },
    });
    world.worker(shop, handlers);
    await assert.rejects(world.queue(shop).addAndWait("order", {}), /No such address/);
  };
  await expect(checkFaults(scenario)).resolves.toBeUndefined();
});
