/** The tests that each runner executes, with its own mock functions and fake timers. */

const assert = require("node:assert/strict");
const { defineQueue } = require("echomq");
const { checkFaults, createTestWorld } = require("echomq/testing");

const shop = defineQueue("shop", { jobs: { notify: {} }, workflows: { order: { ifExhausted: "block" } } });
const globals = () => [Date, Date.now, Math.random, fetch];

async function assertToldApart(scenario, only) {
  const before = globals();
  await assert.rejects(checkFaults(scenario(false)), (error) => error.details?.only === only);
  await checkFaults(scenario(true));
  assert.deepEqual(globals(), before);
}

/** Runs `action` under the runner's fake timers. `fakeTimers` turns them on, and returns what turns them off. */
const under = (fakeTimers, action) => async () => {
  const restore = fakeTimers();
  try {
    await action();
  } finally {
    restore();
  }
};

async function useWorld() {
  const mail = defineQueue("mail", { jobs: { tips: {}, hang: {} }, history: { age: "1d" } });
  const world = createTestWorld({ patience: "50ms" });
  world.worker(mail, mail.handlers({ tips: () => "sent", hang: () => new Promise(() => {}) }));
  const queue = world.queue(mail);
  const { id } = await queue.add("tips", {}, { delay: "3d" });
  await world.advance("73h");
  assert.equal((await queue.getEndings(id))[0].job.returnValue, "sent");
  await queue.add("hang", {});
  await assert.rejects(world.drain(), /is still running/);
  await world.close();
}

const charging =
  (isFixed) =>
  async (world, { service }) => {
    const keys = new Set();
    const charge = service("charge", async (key) => void keys.add(key));
    const order = (_job, { step }) => step.run("pay", ({ key }) => charge(isFixed ? key : Date.now()));
    world.worker(shop, shop.handlers({ order, notify() {} }));
    await world.queue(shop).addAndWait("order", {});
    assert.equal(keys.size, 1);
  };

module.exports = (test, mockFunction, fakeTimers) => {
  test("a world under fake timers", under(fakeTimers, useWorld));

  test(
    "a check under fake timers",
    under(fakeTimers, () => assertToldApart(charging, "lost-reply at order/pay/charge")),
  );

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
