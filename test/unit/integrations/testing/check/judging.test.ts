/** Which faults are tried, which assertions judge a run, and which hint follows it. */

import assert from "node:assert/strict";
import { describe, expect, it } from "vitest";
import { defineQueue, type Step } from "../../../../../src/index.ts";
import { checkFaults, type FaultScenario, VIRTUAL_EPOCH_MS } from "../../../../../src/integrations/testing/index.ts";
import { billing, createFakes, failureOf, jobs, ordering, shop } from "./scenarios.ts";

async function hintOf(scenario: FaultScenario, only: string): Promise<string | undefined> {
  return /^Hint: .*/m.exec((await failureOf(scenario, { only })).message)?.[0];
}

describe("an outage that leaves a job dead", () => {
  const only = "outage at order/pay/pay.charge";
  const halfDone: Parameters<typeof ordering>[0] = async ({ pay, db }, step) => {
    await step.run("debit", () => db.set("debited", true));
    await step.run("pay", ({ key }) => pay.charge(30, key), { attempts: 1 });
  };

  it("fails for a workflow, unless atEnd accepts that", async () => {
    expect(await hintOf(ordering(halfDone), only)).toMatch(/ifExhausted.*say with atEnd/);
    await checkFaults(
      ordering(halfDone, ({ paid }) => assert.ok(paid() <= 30)),
      { only },
    );
  });

  it("passes for a plain job, which can be retried", async () => {
    const scenario: FaultScenario = async (world, tools) => {
      const { pay, paid } = createFakes(tools);
      world.worker(jobs, (job) => pay.charge(30, job.id));
      await world.queue(jobs).add("bill", {}, { attempts: 1 });
      await world.drain();
      assert.equal(paid(), 30);
    };
    await expect(checkFaults(scenario, { only: "outage at bill/pay.charge" })).resolves.toBeUndefined();
  });

  it("fails if it ran an undo, although atEnd holds", async () => {
    const scenario = ordering(
      ({ pay }, step) => step.run("pay", ({ key }) => pay.charge(30, key), { attempts: 1, undo: () => {} }),
      () => {},
    );
    expect(await hintOf(scenario, only)).toMatch(/Remove attempts from the step or job, and ifExhausted: "dead"\.$/);
  });

  it("fails if its parent completes without it", { tags: "slow" }, async () => {
    const once = defineQueue("once", { jobs: { bill: { opts: { attempts: 1 } } } });
    const calling =
      (onError?: () => void): FaultScenario =>
      async (world, tools) => {
        const { pay, paid } = createFakes(tools);
        tools.atEnd(() => {});
        world.worker(once, (job) => pay.charge(30, job.id));
        const handlers = shop.handlers({
          order: (_job, { step }) => step.call("bill", once.job("bill", {})).catch(onError),
        });
        world.worker(shop, handlers);
        await world.queue(shop).addAndWait("order", {});
        assert.equal(paid(), 30);
      };
    const outage = "outage at bill/pay.charge";
    const swallowing = calling(() => {});
    expect(await hintOf(swallowing, outage)).toContain("its parent went on");
    await checkFaults(calling(), { only: outage });
  });
});

describe("calls of one method", () => {
  async function failedRows(rows: readonly string[]): Promise<string[]> {
    const failed: string[] = [];
    const scenario = billing(async ({ db, pay }, id) => {
      await pay.charge(30, id);
      for (const row of rows) await db.get(row).catch(() => failed.push(row));
    });
    await checkFaults(scenario, { skip: ["lost-reply", "crash", "slow", "outage"] });
    return failed;
  }

  it("are no loop if their first arguments differ, as queries and URLs do", async () => {
    const loop = [1, 2, 3, 4, 5, 6].map((turn) => `item ${turn}`);
    const tried = ["orders", "users", "item 1", "item 2", "item 6", "outbox", "stats"];
    expect(await failedRows(["orders", "users", ...loop, "outbox", "stats"])).toEqual(tried);
  });

  it("are a loop if over twenty first arguments differ", async () => {
    expect(await failedRows("abcdefghijklmnopqrstu".split(""))).toEqual(["a", "b", "u"]);
  });
});

describe("the hint", () => {
  it("after a cancellation without undos is about the skipped steps", async () => {
    const scenario = ordering(
      async ({ pay, db }, step) => {
        await step.run("pay", ({ key }) => pay.charge(30, key));
        await step.run("book", () => db.set("booked", true));
      },
      ({ rows }) => assert.ok(rows.has("booked")),
    );
    expect(await hintOf(scenario, "cancel at order/pay")).toMatch(/^Hint: No undo ran.*finally/);
  });

  it("after a cancellation with undos is about the commit", async () => {
    const scenario = ordering(
      ({ pay }, step) =>
        step.run("pay", ({ key }) => pay.charge(30, key), { undo: ({ stepKey }) => pay.refund(stepKey) }),
      ({ paid }) => assert.equal(paid(), 30),
    );
    expect(await hintOf(scenario, "cancel at order/pay")).toMatch(/^Hint: The cancellation ran undos.*commit: true/);
  });

  it("for a commit step without an undo names the shield, which passes", async () => {
    const payingOut = (isShielded: boolean) =>
      ordering(
        async ({ pay, db, rows }, step) => {
          await step.run("reserve", () => db.set("reserved", true), { undo: () => rows.clear() });
          const payOut = (step: Pick<Step, "run">) =>
            step.run("pay", ({ key }) => pay.charge(30, key), { commit: true });
          await (isShielded ? step.shield(payOut) : payOut(step));
        },
        ({ paid, rows }) => assert.equal(paid(), rows.has("reserved") ? 30 : 0),
      );
    const only = "lost-reply at order/pay/pay.charge, then cancel at order/pay";
    expect(await hintOf(payingOut(false), only)).toMatch(/^Hint: A commit step .*step\.shield/);
    await checkFaults(payingOut(true), { only });
  });

  it("after a slow call names the timeout that it caused", async () => {
    const scenario: FaultScenario = async (world, tools) => {
      const { pay, paid } = createFakes(tools);
      world.worker(jobs, () => pay.charge(30));
      await world.queue(jobs).add("bill", {}, { timeout: "1s" });
      await world.drain();
      assert.equal(paid(), 30);
    };
    expect(await hintOf(scenario, "slow at bill/pay.charge")).toContain("timed out");
  });
});

it("refuses two runs that pass, but through different steps", async () => {
  const names = ["first", "second"];
  const scenario: FaultScenario = (world, tools) => {
    const name = names.shift() ?? "first";
    return ordering(({ pay }, step) => step.run(name, ({ key }) => pay.charge(30, key)))(world, tools);
  };
  expect((await failureOf(scenario, { only: "replay at order/first" })).message).toContain("differ without any fault");
});

it("keeps the virtual date for a check that outlasts another", async () => {
  const keyed = billing(({ pay }, id) => pay.charge(30, id));
  const options = { only: "error at bill/pay.charge" };
  const first = checkFaults(keyed, options);
  await checkFaults(async (world, tools) => {
    await first;
    expect(Date.now()).toBe(VIRTUAL_EPOCH_MS);
    await keyed(world, tools);
  }, options);
});
