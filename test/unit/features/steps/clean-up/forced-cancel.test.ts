/** After a forced cancellation, a retry of the clean-up runs every undo that is owed, at once and with its key. */

import { describe, expect, it } from "vitest";
import { type Step, snooze, type UndoContext, UnrecoverableError } from "../../../../../src/index.ts";
import { blockingShop } from "../blocking/blocking-shop.ts";

type Charge = (step: Step) => Promise<void>;

const soldOut = () => Promise.reject(new UnrecoverableError("Sold out"));

/** The ways in which an order comes to run its refund. */
const ORDERS: Record<string, (step: Step, charge: Charge) => Promise<unknown>> = {
  "a rejection": (step, charge) => charge(step).then(soldOut),
  "a rollback": (step, charge) => charge(step).then(() => step.rollback("sold out")),
  "a lost race": (step, charge) =>
    step.race("first", {
      card: (branch) => charge(branch).then(() => branch.wait("never")),
      timer: (branch) => branch.sleep("nap", "1s"),
    }),
};

describe.each(Object.entries(ORDERS))("the refund for %s", (_, order) => {
  it.each<[string, () => Error, number]>([
    ["waits for its next try", () => new Error("HTTP 503"), 0],
    ["has had its retries stopped", () => new Error("HTTP 503"), 30],
    ["has asked for a delay", () => snooze("2d"), 0],
  ])("runs at once if it %s", async (_, errorOf, hours) => {
    const keys = new Set<string>();
    const t = blockingShop((step, { work }) => {
      const undo = ({ key, stepKey }: UndoContext) => {
        keys.add(`${key} ${stepKey}`);
        if (t.down.has("refund")) throw errorOf();
        work("refund")();
      };
      return order(step, (inner) => inner.run("charge", work("charge"), { undo }));
    });
    t.down.add("refund");
    const id = await t.place();
    if (hours > 0) await t.skip(hours);
    expect(await t.queue.cancel(id, "stuck", { force: true })).toBe("dead");
    t.down.clear();
    expect(await t.queue.retry(id, { cleanUp: true })).toBe("ok");
    await t.clock.advance(0);
    expect({ done: t.done, keys: keys.size }).toEqual({ done: ["charge", "refund"], keys: 1 });
    expect(await t.read(id)).toMatchObject({ state: "dead", cleanUp: "done" });
  });
});

const REPAIRS: [string, (t: ReturnType<typeof blockingShop>, id: string) => Promise<unknown>][] = [
  ["retry", ({ queue }, id) => queue.retry(id, { cleanUp: true })],
  ["retryFlow", ({ queue }, id) => queue.retryFlow(id)],
];

it.each(REPAIRS)("%s runs every stopped undo and failure hook, and none that has succeeded", async (_, repair) => {
  const t = blockingShop(async (step, { charge, work }) => {
    await step.onFailure("notice", work("notice"));
    await charge();
    await step.run("reserve", () => {}, { undo: work("release") });
    await soldOut();
  });
  t.down.add("refund").add("notice");
  const id = await t.place();
  await t.skip(30);
  await t.queue.cancel(id, "stuck", { force: true });
  t.down.clear();
  await t.after(repair(t, id));
  expect(t.done).toEqual(["charge", "release", "refund", "notice"]);
});

it("blocks the job again if the undo still fails, and gives it another day of retries", async () => {
  const t = blockingShop((_, { charge }) => charge().then(soldOut));
  t.down.add("refund");
  const id = await t.place();
  await t.skip(30);
  await t.queue.cancel(id, "stuck", { force: true });
  await t.after(t.queue.retry(id, { cleanUp: true }));
  expect((await t.read(id)).blocked).toMatchObject({ reason: "failing", expected: "charge", stopped: undefined });
  t.down.clear();
  await t.skip(1);
  expect(t.done).toEqual(["charge", "refund"]);
});

it("keeps the caught failure that led to the step whose undo is owed", async () => {
  const t = blockingShop(async (step, { work }) => {
    const cleanUp = (inner: Step) =>
      inner
        .run("ship", work("ship"), { attempts: 1 })
        .catch(() => inner.run("voucher", work("voucher"), { undo: work("void") }));
    await step.wait("never").catch(() => step.shield(cleanUp));
  });
  t.down.add("void");
  const id = await t.place();
  await t.after(t.queue.cancel(id, "customer"));
  await t.queue.cancel(id, "stuck", { force: true });
  t.down.clear();
  await t.after(t.queue.retry(id, { cleanUp: true }));
  expect(t.done).toEqual(["voucher", "void"]);
  expect(await t.read(id)).toMatchObject({ state: "dead", cleanUp: "done" });
});

it.each(REPAIRS.flatMap(([name, repair]) => [0, 30].map((hours) => [name, hours, repair] as const)))(
  "%s runs the undo of a cancelled child that has been failing for %i hours",
  async (_, hours, repair) => {
    const t = blockingShop(
      async (step, { work, job }) => {
        await step.run("reserve", () => {}, { undo: work("release") });
        await step.call("pay", job("part"));
      },
      { part: (step, { charge }) => charge().then(() => step.wait("never")) },
    );
    t.down.add("refund");
    const id = await t.place();
    await t.after(t.queue.cancel(id, "stuck", { force: true }));
    if (hours > 0) await t.skip(hours);
    t.down.clear();
    await repair(t, id);
    await t.clock.advance("5s");
    expect(t.done).toEqual(["charge", "refund", "release"]);
    expect(await t.read(id)).toMatchObject({ state: "dead", cleanUp: "done" });
  },
);
