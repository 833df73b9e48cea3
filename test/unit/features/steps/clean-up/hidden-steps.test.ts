/** A clean-up names the steps that a commit for other work has kept from being undone. */

import { expect, it } from "vitest";
import { UnrecoverableError } from "../../../../../src/index.ts";
import { type Code, startOrder, type Tools } from "./order-fixture.ts";

const commit = true;
const reject = () => Promise.reject(new UnrecoverableError("Rejected"));
const take = ({ step, effect }: Tools, name: string) => step.run(name, () => {}, { undo: effect(`undo ${name}`) });
const ship = ({ step }: Tools, name: string, isRejected = false) =>
  step.run(name, isRejected ? reject : () => {}, { commit });

/** The names do not show which steps belong together. */
const branches: Code = (t) =>
  Promise.all([
    take(t, "visa")
      .then(() => t.step.sleep("pack", "1s"))
      .then(() => ship(t, "van")),
    take(t, "amex")
      .then(() => t.step.sleep("wrap", "2s"))
      .then(() => ship(t, "bike", true)),
  ]);

const loop =
  (items: string[], rejected: string | undefined, nameOf = (verb: string, item: string) => `${verb}-${item}`): Code =>
  async (t) => {
    for (const item of items) await take(t, nameOf("charge", item));
    for (const item of items) await ship(t, nameOf("ship", item), item === rejected);
    await t.step.run("invoice", reject);
  };

const namedIn = (text = "") => /kept (.*) from being undone/.exec(text)?.[1];

it.each<[string, string, Code]>([
  ["another branch", '"amex"', branches],
  ["a loop", '"charge-b", "charge-c"', loop(["a", "b", "c"], "b")],
  ["a loop over numbers", '"charge11"', loop(["1", "11"], "11", (verb, item) => verb + item)],
  ["a loop over similar items", '"charge-red-hat"', loop(["tan-hat", "red-hat"], "red-hat")],
  [
    "a bill in a finally block",
    '"visa"',
    (t) => take(t, "visa").then(() => ship(t, "van", true).finally(() => ship(t, "bill"))),
  ],
])("the charge that %s hides is named, until an operator has checked it", async (_, named, code) => {
  const { queue, id, after, done } = await startOrder(code);
  const { cleanUp, lastError } = await after("1m");
  expect({ cleanUp, named: namedIn(lastError) }).toEqual({ cleanUp: "failed", named });
  await queue.retry(id, { cleanUp: true });
  expect({ done, cleanUp: (await after("1m")).cleanUp }).toEqual({ done: [], cleanUp: "done" });
});

it("recording such a charge's undo by hand says what to do instead", async () => {
  const { queue, id, after } = await startOrder(loop(["a", "b"], "b"));
  await after("1m");
  await expect(queue.completeUndo(id, "charge-b")).rejects.toThrow("retry with cleanUp");
});

it("a fee after a cancellation names the charge, but not one that was shipped before", async () => {
  const { cancel, after } = await startOrder(async (t) => {
    await take(t, "visa").then(() => ship(t, "van"));
    await take(t, "amex");
    await t.step.sleep("stay", "1d").finally(() => t.step.shield(() => ship(t, "fee")));
  });
  await cancel();
  expect(namedIn((await after("1m")).lastError)).toBe('"amex"');
});

it("the clean-up that follows a forced cancellation still names it", async () => {
  const { collectUndos, after } = await startOrder(async (t) => {
    await take(t, "charge-a").then(() => take(t, "charge-b"));
    await ship(t, "ship-a").then(() => t.step.wait("more"));
  });
  await collectUndos();
  expect(namedIn((await after("1m")).lastError)).toBe('"charge-b"');
});

it("a rollback throws, until an operator has checked it", async () => {
  const order = await startOrder((t) => Promise.resolve(branches(t)).catch(() => t.step.rollback("back")));
  const { state, lastError } = await order.after("1m");
  expect({ state, named: namedIn(lastError) }).toEqual({ state: "dead", named: '"amex"' });
  await order.queue.retry(order.id, { cleanUp: true });
  await order.after("1m");
  await order.queue.retry(order.id, { fromStep: "back" });
  expect((await order.after("1m")).state).toBe("completed");
});

it.each<[string, Code]>([
  ["every item has shipped", loop(["a", "b"], undefined)],
  [
    "one parcel has all items",
    (t) =>
      take(t, "charge-a")
        .then(() => take(t, "charge-b"))
        .then(() => ship(t, "ship")),
  ],
  ["the branches have joined", (t) => Promise.all([take(t, "visa"), take(t, "stock")]).then(() => ship(t, "van"))],
  ["a fallback has shipped", (t) => take(t, "visa").then(() => ship(t, "van", true).catch(() => ship(t, "bike")))],
])("a later failure names nothing if %s", async (_, code) => {
  const { after } = await startOrder((t) => Promise.resolve(code(t)).then(() => t.step.run("mail", reject)));
  expect(await after("1m")).toMatchObject({ state: "dead", cleanUp: "done" });
});
