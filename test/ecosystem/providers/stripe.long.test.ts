/** docs/recipes/stripe.md, from its own text, with Stripe's SDK and a mock of its API. */

import { beforeAll, expect, it, onTestFinished } from "vitest";
import { defineQueue, snooze, typed, UnrecoverableError } from "../../../src/index.ts";
import { checkFaults, createTestWorld } from "../../../src/integrations/testing/index.ts";
import { runInScope } from "../../project/docs/load-recipe.ts";
import { INSTALL_MS_MAX, installSdks, serve, stripeAt } from "./sdks.ts";
import { RECIPE, StripeMock } from "./stripe-mock.ts";

const ORDER = { customer: "cus_1", card: "pm_1", cents: 3000 };
const shop = defineQueue("shop", { workflows: { order: { ifExhausted: "block" } } });

interface Recipe {
  readonly shop: typeof shop;
  createHandlers(stripe: unknown, carrier: object): ReturnType<typeof shop.handlers>;
}

beforeAll(installSdks, INSTALL_MS_MAX);

async function setup(code = RECIPE) {
  const scope = { defineQueue, snooze, typed, UnrecoverableError };
  const recipe = await runInScope<Recipe>(code.replaceAll(/^export /gm, ""), scope, ["shop", "createHandlers"]);
  const api = { mock: new StripeMock() };
  return { recipe, api, stripe: stripeAt(await serve((request, response) => void api.mock.handle(request, response))) };
}

async function check(code: string): Promise<void> {
  const { recipe, api, stripe } = await setup(code);
  await checkFaults(
    async (world, { service, atEnd }) => {
      api.mock = new StripeMock();
      const parcels = new Set<string>();
      const carrier = service("carrier", {
        ship: async (key: string) => void parcels.add(key),
        recall: async (key: string) => void parcels.delete(key),
      });
      atEnd(() =>
        expect(api.mock.ledger.join(), "paid only if shipped").toMatch(
          parcels.size > 0 ? /^charge$/ : /^(charge,refund)?$/,
        ),
      );
      world.worker(recipe.shop, recipe.createHandlers(service("stripe", stripe), carrier));
      await world.queue(recipe.shop).addAndWait("order", ORDER);
      expect(parcels.size).toBe(1);
    },
    { patience: "30s" },
  );
}

/** Places an order that the carrier rejects. */
async function rejectedOrder(card: string, prepare: (mock: StripeMock) => unknown = () => {}) {
  const { recipe, api, stripe } = await setup();
  prepare(api.mock);
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const carrier = { ship: () => Promise.reject(new UnrecoverableError("No such address")), recall() {} };
  world.worker(recipe.shop, recipe.createHandlers(stripe, carrier));
  const queue = world.queue(recipe.shop);
  const { id } = await queue.add("order", { ...ORDER, card });
  const outcome = async () => {
    await world.advance("2m");
    const job = await queue.getJob(id);
    return { error: job?.lastError, cleanUp: job?.cleanUp, ledger: api.mock.ledger.join() };
  };
  return {
    mock: api.mock,
    world,
    outcome,
    cancel: () => queue.cancel(id, "Withdrawn"),
    retry: (fromStep: string) => queue.retry(id, { fromStep }),
  };
}

const undone = (error: string, ledger: string) => ({ error: expect.stringContaining(error), cleanUp: "done", ledger });

it("survives every fault", async () => {
  await expect(check(RECIPE)).resolves.toBeUndefined();
});

it("would keep a charge whose reply was lost, if its undo needed the step's result", async () => {
  const careless = RECIPE.replace("charge(stripe, id).catch(", "charge(stripe, id).then(() => true, ");
  await expect(check(careless.replace("undo: () =>", "undo: ({ result }) => result &&"))).rejects.toThrow(
    "paid only if shipped",
  );
});

it("ends the order of a declined card, and cancels its intent", async () => {
  const { mock, outcome } = await rejectedOrder("declined");
  expect(await outcome()).toEqual(undone("card_declined", ""));
  expect(mock.intents).toMatchObject([{ status: "canceled" }]);
});

it.each([
  ["payment_intents", []],
  ["confirm", [{ status: "canceled" }]],
])("treats a removed card as a decline at %s", async (path, intents) => {
  const { mock, outcome } = await rejectedOrder("pm_1", ({ troubles }) => troubles.set(path, "card removed"));
  expect(await outcome()).toMatchObject({ error: expect.stringContaining("detached from a Customer"), ledger: "" });
  expect(mock.intents).toMatchObject(intents);
});

it("retries another invalid request, which a wrong API key can cause", async () => {
  const { outcome } = await rejectedOrder("pm_1", ({ troubles }) => troubles.set("payment_intents", "invalid request"));
  expect(await outcome()).toEqual(undone("No such address", "charge,refund"));
});

it.each(["500 before", "500 after", "429"] as const)(
  "charges and refunds once with a %s each write",
  async (trouble) => {
    const paths = ["payment_intents", "confirm", "refunds"];
    const { mock, outcome } = await rejectedOrder("pm_1", ({ troubles }) =>
      paths.map((path) => troubles.set(path, trouble)),
    );
    expect(await outcome()).toEqual(undone("No such address", "charge,refund"));
    expect(mock.troubles.size).toBe(0);
  },
);

it("refunds a bank debit that succeeds days after its order was cancelled", async () => {
  const { mock, world, outcome, cancel } = await rejectedOrder("debit");
  await outcome();
  await cancel();
  await outcome();
  world.clock.shift(3 * 86_400_000);
  await world.advance("11m");
  mock.pay(mock.intents[0]!);
  expect(await outcome()).toEqual(undone("Withdrawn", "charge,refund"));
});

it("starts over only with a new intent, so a refunded order does not ship unpaid", async () => {
  const { outcome, retry } = await rejectedOrder("pm_1");
  await outcome();
  await retry("charge");
  expect(await outcome()).toEqual(undone("Already refunded", "charge,refund"));
  await retry("intent");
  expect(await outcome()).toEqual(undone("No such address", "charge,refund,charge,refund"));
});
