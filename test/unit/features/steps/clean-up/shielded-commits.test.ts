/** A cancellation starts no commit that opens a shield, and gives up none that has started and has no undo. */

import { describe, expect, it } from "vitest";
import { defineQueue, type Step, UnrecoverableError } from "../../../../../src/index.ts";
import { checkFaults } from "../../../../../src/integrations/testing/index.ts";
import { blockingShop, type Code as ShopCode } from "../blocking/blocking-shop.ts";
import { type Code, startOrder, type Tools } from "./order-fixture.ts";

const commit = true;
const pay = ({ step, effect }: Tools, name = "pay") => step.shield((own) => own.run(name, effect(name), { commit }));
/** Both ignore their signal, and are running when the order is cancelled. */
const reserve = ({ step, pause, effect }: Tools) => step.run("reserve", () => pause(100), { undo: effect("release") });
const load = ({ step, pause }: Tools) => step.run("load", () => pause(100));
const stay = ({ step }: Tools) => step.sleep("stay", "1d");

async function cancelled(code: Code) {
  const order = await startOrder(code);
  await order.cancel();
  return { ...order, job: await order.after("1m") };
}

describe("a shield that opens with a commit", () => {
  it.each<[string, Code]>([
    ["follows an undone step", (t) => reserve(t).then(() => pay(t))],
    [
      "is beside a branch that goes on",
      (t) => Promise.all([load(t).then(() => stay(t)), reserve(t).then(() => pay(t))]),
    ],
    ["is nested", (t) => reserve(t).then(() => t.step.shield(() => pay(t)))],
    ["is in a try block", (t) => reserve(t).then(() => pay(t).finally(() => t.step.shield(() => load(t))))],
    [
      "calls a job",
      (t) => reserve(t).then(() => t.step.shield((own) => own.call("pay", { queueName: "q", name: "x" }, { commit }))),
    ],
  ])("is skipped without an alarm if it %s", async (_, code) => {
    const { job, done } = await cancelled(code);
    expect({ done, state: job.state, cleanUp: job.cleanUp }).toEqual({
      done: ["release"],
      state: "dead",
      cleanUp: "done",
    });
  });

  it.each<[string, string[], Code]>([
    ["has nothing to undo", [], (t) => load(t).then(() => pay(t))],
    ["is in a finally block", ["release"], (t) => reserve(t).finally(() => pay(t))],
    [
      "follows a finally block's shield",
      ["release"],
      (t) => reserve(t).finally(() => t.step.shield(() => load(t)).then(() => pay(t))),
    ],
    ["follows a skipped commit", ["release"], (t) => reserve(t).then(() => pay(t, "x").catch(() => pay(t)))],
    ["follows a query", ["refund"], (t) => t.charge().then(() => t.pause(100).finally(() => pay(t)))],
    [
      "follows a failure",
      ["refund"],
      async (t) => {
        await t.charge();
        const reject = () => Promise.reject(new UnrecoverableError("No"));
        await t.step.run("ship", reject).catch(async () => {
          await t.step.shield(() => load(t));
          await pay(t);
        });
      },
    ],
    [
      "is in a branch that has not received the cancellation",
      ["refund"],
      (t) =>
        Promise.allSettled([
          stay(t),
          t
            .charge()
            .then(() => t.pause(100))
            .then(() => pay(t)),
        ]),
    ],
  ])("is skipped and named, until an operator has checked it, if it %s", async (_, undone, code) => {
    const { job, done, queue, id, after } = await cancelled(code);
    expect(job).toMatchObject({
      cleanUp: "failed",
      lastError: expect.stringMatching(/commit of ("x", )?"pay" did not start/),
    });
    await queue.retry(id, { cleanUp: true });
    const { state, cleanUp = "done" } = await after("1m");
    expect({ done, state, cleanUp }).toEqual({ done: undone, state: "dead", cleanUp: "done" });
  });

  it("is named if a deploy keeps the probe from getting there", async () => {
    let runs = 0;
    const { job } = await cancelled(async (t) => {
      if (++runs > 1) throw new Error("Broken");
      await reserve(t).finally(() => pay(t));
    });
    expect(job.lastError).toContain('commit of "pay" did not start');
  });

  it.each<[string, Code]>([
    ["has received the cancellation", (t) => stay(t).catch(() => pay(t))],
    ["has received it, and has run a query", (t) => stay(t).catch(() => t.pause(10).then(() => pay(t)))],
    [
      "has received it in a branch",
      (t) =>
        Promise.all([
          t.step.wait("other").catch(() => {}),
          stay(t).catch(() => t.step.shield(() => load(t)).then(() => pay(t))),
        ]),
    ],
    ["has begun the outer shield", (t) => t.step.shield(() => load(t).then(() => pay(t)))],
  ])("runs if its code %s", async (_, code) => {
    const { job, done } = await cancelled(code);
    expect({ done, cleanUp: job.cleanUp }).toEqual({ done: ["pay"], cleanUp: undefined });
  });

  it("stops a payroll after the payout in progress", async () => {
    const { done } = await cancelled(async ({ step, pause, effect }) => {
      for (const name of ["ada", "bob"])
        await step.shield((own) => own.run(name, () => pause(100).then(effect(name)), { commit }));
    });
    expect(done).toEqual(["ada"]);
  });

  describe.each([false, true])("in a payroll that catches each payout's error (has branched: %s)", (hasBranched) => {
    type Turn = (tools: Tools, name: string, payOut: () => Promise<unknown>) => Promise<unknown>;
    const note = ({ step }: Tools, name: string) => step.run(`note-${name}`, () => {});

    it.each<[string, string[], Turn]>([
      ["goes straight on", ["ada"], (_, __, payOut) => payOut()],
      ["records the error", ["ada"], (t, name, payOut) => payOut().catch(() => note(t, name))],
      [
        "records it in a shield",
        ["ada"],
        (t, name, payOut) => payOut().catch(() => t.step.shield(() => note(t, name))),
      ],
      // The first payout after the error cannot be told from a cancellation fee.
      ["sends a payslip", ["ada", "bob"], (t, name, payOut) => payOut().then(() => note(t, name))],
    ])("stops and names the rest if the loop %s", async (_, paid, turn) => {
      const { done, job } = await cancelled(async (t) => {
        if (hasBranched) await Promise.all([note(t, "a"), note(t, "b")]);
        for (const name of ["ada", "bob", "cy", "di"]) {
          const payOut = () =>
            t.step.shield((own) => own.run(name, () => t.pause(100).then(t.effect(name)), { commit }));
          await turn(t, name, payOut).catch(() => {});
        }
      });
      expect({ done, cleanUp: job.cleanUp }).toEqual({ done: paid, cleanUp: "failed" });
      expect(job.lastError).toContain('"cy", "di" did not start');
    });
  });

  it("ends a loop that tries until it has paid", { tags: "slow" }, async () => {
    const { done, job } = await cancelled(async (t) => {
      await load(t);
      for (let turn = 0; t.context.signal.aborted || turn === 0; turn++) await pay(t, `pay-${turn}`).catch(() => {});
    });
    expect({ done, state: job.state }).toEqual({ done: [], state: "dead" });
    expect(job.lastError).toContain("kept calling steps");
  });

  it("runs for each refund of a catch block", async () => {
    const { done } = await cancelled((t) => stay(t).catch(() => pay(t, "ada").then(() => pay(t, "bob"))));
    expect(done).toEqual(["ada", "bob"]);
  });

  it("runs after a refused step, if it is the first commit since the cancellation", async () => {
    const { done } = await cancelled(async (t) => {
      await Promise.all([pay(t, "deposit"), t.charge()]);
      await stay(t).catch(() => load(t).finally(() => pay(t, "fee")));
    });
    expect(done).toEqual(["deposit", "fee"]);
  });

  it("runs when the cancelled job is retried", async () => {
    const { done, queue, id, world } = await cancelled((t) => load(t).then(() => pay(t)));
    await queue.retry(id, { cleanUp: true });
    await world.clock.advance("1m");
    await queue.retry(id, { force: true });
    await world.clock.advance("1m");
    expect(done).toEqual(["pay"]);
  });
});

describe("a shielded commit that has started", () => {
  type Ship = (step: Step, tools: Parameters<ShopCode>[1], options: { commit: true }) => Promise<unknown>;
  const KINDS: [string, Ship][] = [
    ["a function", (step, { work }, options) => step.run("ship", work("ship"), options)],
    ["a plain job", (step, { job }, options) => step.call("ship", job("pack"), options)],
    ["a workflow", (step, { job }, options) => step.call("ship", job("part"), options)],
  ];

  async function cancelledInOutage(ship: Ship, hasUndo: boolean) {
    const code: ShopCode = async (step, tools) => {
      await tools.charge();
      await step.shield((own) => ship(own, tools, { commit, ...(hasUndo && { undo: tools.work("recall") }) }));
    };
    const shop = blockingShop(code, { part: (step, { work }) => step.run("ship", work("ship")) });
    const id = await shop.place();
    await shop.queue.cancel(id);
    await shop.clock.advance("45m");
    return { ...shop, id };
  }

  it.each(KINDS)("waits out an outage as %s", async (_, ship) => {
    const { id, read, down, done, clock } = await cancelledInOutage(ship, false);
    expect((await read(id)).blocked?.reason).toBe("failing");
    down.clear();
    await clock.advance("11m");
    expect({ done, job: await read(id) }).toMatchObject({
      done: ["charge", "ship"],
      job: { state: "dead", cleanUp: "done" },
    });
  });

  it("waits for an operator as a job that uses up the attempts of its definition", async () => {
    const bank = defineQueue("bank", { jobs: { pay: {} }, defaultJobOptions: { attempts: 3, backoff: "1m" } });
    const { world, place, queue, clock, read, after, down, done } = blockingShop(async (step, { charge }) => {
      await charge();
      await step.shield((own) => own.call("pay", bank.job("pay", {}), { commit }));
    });
    const pay = () => (down.has("ship") ? Promise.reject(new Error("Down")) : void done.push("pay"));
    world.worker(bank, bank.handlers({ pay }));
    const id = await place();
    await queue.cancel(id);
    await clock.advance("20m");
    expect((await read(id)).blocked?.stopped).toBe("expired");
    down.clear();
    await after(queue.retry(id));
    expect({ done, cleanUp: (await read(id)).cleanUp }).toEqual({ done: ["charge", "pay"], cleanUp: "done" });
  });

  it.each(KINDS)("is given up as %s that has an undo", async (_, ship) => {
    expect((await cancelledInOutage(ship, true)).done).toEqual(["charge", "recall", "refund"]);
  });

  it.each(KINDS)("waits for an operator after a day as %s", { tags: "slow" }, async (_, ship) => {
    const { id, queue, skip, down, done, clock } = await cancelledInOutage(ship, false);
    await skip(23);
    await skip(1);
    down.clear();
    await skip(1);
    expect(done).toEqual(["charge"]);
    await queue.retry(id);
    await clock.advance("1m");
    expect(done).toEqual(["charge", "ship"]);
  });
});

it("checkFaults accepts a payout that a cancellation skips", { tags: "slow" }, async () => {
  const bank = defineQueue("bank", { workflows: { payroll: {} } });
  const checking = checkFaults(
    async (world, { service, atEnd }) => {
      const paid = new Set<string>();
      const wire = service("wire", { pay: async (name: string) => void paid.add(name) });
      const payroll = async (_: unknown, { step }: { step: Step }) => {
        for (const name of ["ada", "bob"]) await step.shield((own) => own.run(name, () => wire.pay(name), { commit }));
      };
      world.worker(bank, bank.handlers({ payroll }));
      atEnd(() => expect([...paid]).not.toEqual(["bob"]));
      await world.queue(bank).add("payroll", {});
      await world.drain();
      expect(paid.size).toBe(2);
    },
    { only: "cancel at payroll/ada" },
  );
  await expect(checking).resolves.toBeUndefined();
});

it.each<[string, string, object]>([
  ["is named", "failed", {}],
  ["is not named if it has an undo", "done", { undo() {} }],
  ["is not named if it has its own attempts", "done", { attempts: 3, backoff: "40s" }],
])("other shielded work that a cancellation gives up %s", async (_, cleanUp, options) => {
  const { place, queue, clock, read, after, down, done } = blockingShop(async (step, { charge, work }) => {
    await charge();
    await step.shield((own) => own.run("ship", work("ship"), options));
  });
  const id = await place();
  await queue.cancel(id);
  await clock.advance("11m");
  const job = await read(id);
  expect([job.cleanUp, job.lastError?.includes('work of "ship"')]).toEqual([cleanUp, cleanUp === "failed"]);
  down.clear();
  if (cleanUp === "failed") await after(queue.retry(id, { cleanUp: true }));
  expect({ done, cleanUp: (await read(id)).cleanUp }).toEqual({ done: ["charge", "refund"], cleanUp: "done" });
});
