/** Runs the real handlers on an in-memory store with a fake clock, so 14 days pass in a moment. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { createTestWorld } from "echomq/testing";
import billingHandlers from "../src/handlers/billing.ts";
import mailHandlers from "../src/handlers/mail.ts";
import { billing, mail } from "../src/queues.ts";
import { database, mailer, payments } from "../src/services.ts";

async function startTrial(t: TestContext) {
  const world = createTestWorld();
  t.after(() => world.close());
  const provider = { isUp: true, subjects: [] as string[] };
  t.mock.method(mailer, "send", async (_to: string, subject: string) => {
    if (!provider.isUp) throw new Error("The mail provider is down");
    provider.subjects.push(subject);
  });
  world.worker(mail, mailHandlers);
  world.worker(billing, billingHandlers);
  const queue = world.queue(billing);
  const trial = await queue.add("trial", { tenantId: "acme", email: "ada@example.com" });
  await world.drain();
  return { world, provider, trial, subscribe: () => queue.send(trial.id, "subscribe", { plan: "yearly" }) };
}

test("a trial expires after 14 days", async (t) => {
  const { world, provider, trial } = await startTrial(t);
  await world.advance("13d");
  assert.deepEqual(provider.subjects, ["Welcome"]);
  await world.advance("1d");
  await world.drain();
  assert.equal(await trial.result(), "expired");
  assert.deepEqual(provider.subjects, ["Welcome", "Your trial has ended"]);
});

test("a mail outage delays the receipt, but not the subscription", async (t) => {
  const { world, provider, trial, subscribe } = await startTrial(t);
  provider.isUp = false;
  await subscribe();
  await world.drain();
  assert.equal(await trial.result(), "paid");
  await world.advance("10m");
  provider.isUp = true;
  await world.drain({ scheduled: true });
  assert.deepEqual(provider.subjects, ["Welcome", "Your receipt"]);
});

test("a declined card is tried once, and activates nothing", async (t) => {
  const { world, trial, subscribe } = await startTrial(t);
  const charge = t.mock.method(payments, "charge", async () => "declined" as const);
  const activate = t.mock.method(database, "activate");
  await subscribe();
  await world.waitForState(trial, "completed");
  assert.deepEqual([charge.mock.callCount(), activate.mock.callCount()], [1, 0]);
});

test("the charge is refunded if the tenant has been deleted", async (t) => {
  const { world, trial, subscribe } = await startTrial(t);
  t.mock.method(database, "findTenant", async () => undefined);
  const charge = t.mock.method(payments, "charge");
  const refund = t.mock.method(payments, "refund");
  await subscribe();
  await world.waitForState(trial, "dead");
  assert.equal(refund.mock.callCount(), 1);
  assert.equal(refund.mock.calls[0].arguments[0], charge.mock.calls[0].arguments[0]);
});

test("a database outage of hours delays the activation, and refunds nothing", async (t) => {
  const { world, trial, subscribe } = await startTrial(t);
  const activate = t.mock.method(database, "activate", () => Promise.reject(new Error("The database is down")));
  const charge = t.mock.method(payments, "charge");
  const refund = t.mock.method(payments, "refund");
  await subscribe();
  await world.advance("3h");
  activate.mock.restore();
  await world.waitForState(trial, "completed");
  assert.deepEqual([charge.mock.callCount(), refund.mock.callCount()], [1, 0]);
});
