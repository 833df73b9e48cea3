import assert from "node:assert/strict";
import { setTimeout as realWork, setImmediate } from "node:timers/promises";
import { describe, expect, it, vi } from "vitest";
import { defineQueue, StreamConsumer, Worker } from "../../../../../src/index.ts";
import { checkFaults, type FaultScenario, VIRTUAL_EPOCH_MS } from "../../../../../src/integrations/testing/index.ts";
import { runInScope } from "../../../../project/docs/load-recipe.ts";
import { blocksOf } from "../../../../project/docs/page.ts";
import { readText } from "../../../../project/tidy/repository.ts";
import { billing, createFakes, failureOf, jobs, ordering, shop } from "./scenarios.ts";

const keyed = billing(({ pay }, id) => pay.charge(30, id));
const unkeyed = billing(({ pay }) => pay.charge(30));

describe("a failure", () => {
  it("reads as the guide shows it", async () => {
    const page = "docs/guide/checking-faults.md";
    const code = blocksOf(page)[0]!.code.replace("30, job.id", "30");
    const { message } = await runInScope<Error>(code, { assert, defineQueue, checkFaults }, []).catch(
      (error: Error) => error,
    );
    expect(message.replace(/(?<=attempt shares ).*/, "…")).toBe(/```text\n([^`]*)\n```/.exec(readText(page))![1]);
  });

  it("has the assertion as its cause, and only repeats it", async () => {
    const error = await failureOf(unkeyed);
    const only = "lost-reply at bill/pay.charge";
    expect(error).toMatchObject({ code: "fault_found", details: { only }, cause: { actual: 60 } });
    expect((await failureOf(unkeyed, { only })).message).toBe(error.message);
    await checkFaults(keyed, { only });
  });

  it("without a fault shows what the handler threw", async () => {
    const error = await failureOf(billing(() => Promise.reject(new Error("no such table"))));
    expect(error).toMatchObject({ code: "uncheckable", cause: { actual: 0 } });
    expect(error.message).toMatch(/^The scenario fails without any fault.*it throws: no such table/s);
  });

  it("escapes control characters in names", async () => {
    const { message } = await failureOf(ordering(({ pay }, step) => step.run("a\u001bb", () => pay.charge(30))));
    expect(message).toContain('step "a\\u001bb"');
    expect(message).not.toContain("\u001b");
  });
});

describe("it refuses", () => {
  const shared = { runs: 0 };
  it.each<[string, FaultScenario]>([
    ["No handler ran", () => {}],
    [
      "if the handlers do nothing",
      async (world) => {
        world.worker(jobs, () => {});
        await world.queue(jobs).addAndWait("bill", {});
      },
    ],
    ["differ without any fault", billing(({ pay }, id) => pay.charge(30 + shared.runs++, id))],
    [
      "Call atEnd before",
      async (world, tools) => {
        await keyed(world, tools);
        tools.atEnd(() => {});
      },
    ],
    ["sandboxed", ({ connection }) => new Worker("boxed", new URL(import.meta.url), { connection, sandbox: "thread" })],
    ["StreamConsumer", ({ connection }) => new StreamConsumer("q", "s", () => {}, { connection, group: "g" })],
    [
      "more than 1000 jobs, steps and calls",
      billing(async ({ db }) => {
        for (;;) await db.get("row");
      }),
    ],
    [
      "No handler called a service",
      async (world, { service }) => {
        const fake = new Set();
        service("fake", fake);
        world.worker(jobs, (job) => void fake.add(job.id));
        await world.queue(jobs).addAndWait("bill", {});
        assert.equal(fake.size, 1);
      },
    ],
  ])("%s", async (text, scenario) => {
    expect(await failureOf(scenario)).toMatchObject({ code: "uncheckable", message: expect.stringContaining(text) });
  });

  it("undos that nothing judges", { tags: "slow" }, async () => {
    const scenario = ordering(({ pay }, step) => step.run("pay", ({ key }) => pay.charge(30, key), { undo() {} }));
    expect((await failureOf(scenario, { skip: "outage" })).message).toContain("nothing judged them");
  });

  it("a scenario that needs too many runs", async () => {
    const { message } = await failureOf(async (world, tools) => {
      const calls = Array.from({ length: 300 }, (_, index) => tools.service(`api${index}`, () => {}));
      await billing(({ pay }, id) => pay.charge(30, id).then(() => calls.map((call) => call())))(world, tools);
    });
    expect(message).toContain("needs 1206 runs, and the limit is 1000");
  });

  it("to wait for ever, and lets the scenario clean up", async () => {
    const cleanUp = vi.fn<() => void>();
    const scenario: FaultScenario = (world) => world.queue(jobs).addAndWait("bill", {}).finally(cleanUp);
    expect((await failureOf(scenario, { patience: 100 })).message).toContain(
      "waits for something that does not happen",
    );
    expect(cleanUp).toHaveBeenCalledOnce();
  });

  it("a handler that hangs, without the advice to move the clock", async () => {
    const { message } = await failureOf(
      billing(() => new Promise(() => {})),
      { patience: 100 },
    );
    expect(message).toContain("make the fake throw");
    expect(message).not.toContain("clock.advance");
  });

  it("a handler that retries until a time that never comes", { tags: "slow" }, async () => {
    const scenario = billing(async ({ pay, paid }, id) => {
      const endAt = Date.now() + 100;
      while (paid() === 0 && Date.now() < endAt) await pay.charge(30, id).catch(() => realWork(10));
    });
    expect(await failureOf(scenario, { only: "outage at bill/pay.charge", patience: 500 })).toMatchObject({
      code: "uncheckable",
      message: expect.stringContaining("bill keeps retrying pay.charge"),
    });
  });

  it("to skip every fault", async () => {
    const skip = ["error", "lost-reply", "crash", "slow", "outage"];
    expect((await failureOf(keyed, { skip })).message).toBe("skip leaves no fault to try.");
  });

  it.each([
    { only: "crash at bil" },
    { only: "cancel at bill" },
    { only: 1 },
    { skip: ["outage", "crash at bil"] },
    { skip: ["crush"] },
    { skip: null },
  ])("the options %j", async (options) => {
    expect((await failureOf(keyed, options as never)).code).toBe("invalid_option");
  });
});

it("skip covers everything inside a place", { tags: "slow" }, async () => {
  expect((await failureOf(unkeyed, { skip: "lost-reply at bill/pay" })).details["only"]).toMatch(/^crash/);
  await checkFaults(unkeyed, { skip: ["lost-reply", "crash at bill"] });
});

it("only tries the calls of a function that does not fail as a whole", async () => {
  const { details } = await failureOf(unkeyed, { only: "lost-reply at bill" });
  expect(details["only"]).toBe("lost-reply at bill/pay.charge");
});

it("only tries a turn of a loop that a full check leaves out", async () => {
  const scenario = billing(async ({ pay }) => {
    for (let turn = 0; turn < 6; turn++) await pay.charge(5);
  });
  const only = "error at bill/pay.charge#4";
  expect((await failureOf(scenario, { only })).details["only"]).toBe(only);
});

it("skip also covers a place that only another fault leads to", async () => {
  const scenario = billing(({ pay, db }, id) =>
    pay.charge(30, id).catch(() =>
      db.get("card").then(
        () => pay.charge(30, id),
        () => {},
      ),
    ),
  );
  const skip = ["lost-reply", "crash", "slow", "outage"];
  expect((await failureOf(scenario, { skip })).details["only"]).toMatch(/pay.charge.*error at bill\/db.get$/);
  await checkFaults(scenario, { skip: [...skip, "error at bill/db"] });
  await checkFaults(scenario, { skip: [...skip, "error at bill, then error at bill/db"] });
});

it("follows a lost reply with an outage of the same step, although another step runs in between", {
  tags: "slow",
}, async () => {
  const scenario: FaultScenario = async (world, tools) => {
    const { pay, db, paid } = createFakes(tools);
    let invoiced = 0;
    const handlers = shop.handlers({
      order: (_job, { step }) =>
        Promise.all([
          step
            .run("pay", ({ key }) => pay.charge(30, key), { attempts: 2, backoff: "1s" })
            .catch(() => (invoiced = 30)),
          step.run("plan", () => {}).then(() => step.run("read", () => db.get("address"))),
        ]),
    });
    world.worker(shop, handlers);
    await world.queue(shop).addAndWait("order", {});
    assert.equal(paid() + invoiced, 30);
  };
  const skip = ["error", "crash", "slow", "cancel", "outage at order/read", "lost-reply at order/read"];
  expect((await failureOf(scenario, { skip })).details["only"]).toMatch(
    /^lost-reply at order.pay.*outage at order.pay/,
  );
});

it("tries a loop at its first two turns and its last", async () => {
  const failed: number[] = [];
  const scenario = billing(async ({ pay }) => {
    for (let turn = 1; turn <= 30; turn++) {
      await pay.charge(1, `${turn}`).catch((error: unknown) => {
        failed.push(turn);
        throw error;
      });
    }
  });
  await checkFaults(scenario, { skip: ["lost-reply", "crash", "slow", "outage"] });
  expect(failed).toEqual([1, 2, 30]);
});

describe("service", () => {
  class Charges {
    readonly #effect: () => void;
    constructor(effect: () => void) {
      this.#effect = effect;
    }
    async create() {
      this.#effect();
    }
  }

  it.each([
    ["", {}],
    [7, {}],
    ["db", undefined],
    ["db", Promise.resolve({})],
  ])("rejects the name %j with the fake %o", async (name, fake) => {
    expect((await failureOf((_, { service }) => service(name as string, fake as object))).code).toBe("invalid_option");
  });

  it.each<[string, (effect: () => void) => { charges: Pick<Charges, "create"> }]>([
    ["a class instance with private fields", (effect) => ({ charges: new Charges(effect) })],
    ["a frozen object", (effect) => Object.freeze({ charges: Object.freeze({ create: async () => effect() }) })],
    ["a mock function", (effect) => ({ charges: { create: vi.fn(() => Promise.resolve(effect())) } })],
  ])("strikes in a destructured member that is %s", async (_, create) => {
    const { details } = await failureOf(async (world, { service }) => {
      const effect = vi.fn<() => void>();
      const { charges } = service("sdk", create(effect));
      world.worker(jobs, () => charges.create().catch(() => {}));
      await world.queue(jobs).addAndWait("bill", {});
      expect(effect).toHaveBeenCalled();
    });
    expect(details["only"]).toBe("error at bill/sdk.charges.create");
  });
});

it("changes globals only for the scenario, and restores them after concurrent checks and a failure", {
  tags: "slow",
}, async () => {
  const globals = () => [Date, Date.now, Date.prototype.constructor, Math.random, fetch];
  const before = globals();
  const checks = Promise.all([
    failureOf(async (world, tools) => {
      globalThis.fetch = tools.service("fetch", async () => new Response());
      expect([Date.now(), Date.parse(new Date().toISOString()), new Date().constructor]).toEqual([
        VIRTUAL_EPOCH_MS,
        VIRTUAL_EPOCH_MS,
        Date,
      ]);
      await unkeyed(world, tools);
    }),
    checkFaults(keyed),
  ]);
  await setImmediate();
  expect(Date.now).not.toBe(before[1]);
  expect(Date.now()).toBeGreaterThan(VIRTUAL_EPOCH_MS + 86_400_000);
  expect((await checks)[0].code).toBe("fault_found");
  expect(globals()).toEqual(before);
});
