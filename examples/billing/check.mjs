/**
 * Checks the subscriptions and the campaign against faults.
 *
 *   node examples/billing/check.mjs
 */

import assert from "node:assert/strict";
import { checkFaults } from "echomq/testing";
import { billing, billingHandlers, receivePayment, subscribe } from "./billing.mjs";
import { campaignHandlers, campaigns, createQuota, startCampaign } from "./campaign.mjs";
import { Database, Mailer, Payments } from "./services.mjs";

const options = { now: Date.parse("2027-02-01T08:00Z") };

/** Bills one month, which the customer pays after some days. */
function checkMonth({ days, notices }) {
  return checkFaults(async (world, { service, atEnd }) => {
    const [db, payments, mailer] = [new Database(), new Payments(), new Mailer()];
    atEnd(() => assert.ok(payments.invoices.size <= 1, "billed twice"));
    world.worker(billing, billingHandlers(service("services", { db, payments, mailer })));
    const queue = world.queue(billing);

    await subscribe(queue, { customer: "ada", startDate: "2027-02-01 09:01", tz: "Europe/Berlin" });
    await world.advance("1m");
    await world.drain();
    await world.advance(`${days}d`);
    const [invoice] = payments.invoices.keys();
    const event = payments.pay(invoice);
    await Promise.all([receivePayment(queue, event), receivePayment(queue, event)]);
    await world.drain();

    const subjects = [...mailer.mails.values()].map(({ subject }) => subject);
    assert.deepEqual(subjects, notices);
    assert.equal(db.suspensions.size, 0);
    assert.equal(await queue.getState(invoice), "completed");
  }, options);
}

await checkMonth({ days: 7, notices: ["reminder"] });
await checkMonth({ days: 17, notices: ["reminder", "warning", "suspension"] });

await checkFaults(async (world, { service }) => {
  const [db, mailer, quota] = [new Database(), new Mailer(), createQuota(100, world.connection)];
  world.worker(campaigns, campaignHandlers({ ...service("services", { db, mailer }), quota }));
  await startCampaign(world.queue(campaigns), "spring", ["ada", "bob"]);
  await world.drain();
  assert.deepEqual([mailer.mails.size, await db.countSent("spring")], [2, 2]);
}, options);

console.log("No fault found");
