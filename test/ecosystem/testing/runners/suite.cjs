/** The tests that each runner executes, with its own mock functions. */

const assert = require("node:assert/strict");
const { defineQueue } = require("echomq");
const { checkFaults } = require("echomq/testing");

const shop = defineQueue("shop", { jobs: { notify: {} }, workflows: { order: { ifExhausted: "block" } } });
const globals = () => [Date, Date.now, Math.random, fetch];

async function assertToldApart(scenario, only) {
  const before = globals();
  await assert.rejects(checkFaults(scenario(false)), (error) => error.details?.only === only);
  await checkFaults(scenario(true));
  assert.deepEqual(globals(), before);
}

module.exports = (test, mockFunction) => {
  test("a workflow with a mock function", () =>
    assertToldApart(
      (isFixed) =>
        async (world, { service }) => {
          const charge = service(
            "charge",
            mockFunction(async () => {}),
          );
          const order = (_job, { step }) =>
            step.run("pay", ({ key }) => charge(isFixed ? key : new Date().toISOString()));
          world.worker(shop, shop.handlers({ order, notify() {} }));
          await world.queue(shop).addAndWait("order", {});
          assert.equal(new Set(charge.mock.calls.map((call) => (call.arguments ?? call)[0])).size, 1);
        },
      "lost-reply at order/pay/charge",
    ));

  test("a plain job with a stubbed fetch", () =>
    assertToldApart(
      (isFixed) =>
        async (world, { service }) => {
          const stub = mockFunction(async () => new Response("ok"));
          globalThis.fetch = service("fetch", stub);
          const notify = async () => {
            const response = await fetch("/hook");
            if (isFixed && !response.ok) throw new Error(`HTTP ${response.status}`);
          };
          world.worker(shop, shop.handlers({ notify, order() {} }));
          await world.queue(shop).addAndWait("notify", {});
          assert.ok(stub.mock.calls.length > 0);
        },
      "http-503 at notify/fetch",
    ));
};
