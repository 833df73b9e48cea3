/**
 * Bills three customers three times, and cancels a campaign halfway. It runs on a virtual clock, without a server.
 *
 *   node examples/billing/main.mjs
 */

import { mock } from "node:test";
import { createTestWorld } from "echomq/testing";
import { billing, billingHandlers, receivePayment, subscribe } from "./billing.mjs";
import { campaignHandlers, campaigns, cancelCampaign, createQuota, startCampaign } from "./campaign.mjs";
import { Database, Mailer, Payments } from "./services.mjs";

const world = createTestWorld({ now: Date.parse("2027-01-30T12:00Z") });
mock.method(Date, "now", () => world.clock.now());
const [db, payments, mailer] = [new Database(), new Payments(), new Mailer()];

world.worker(billing, billingHandlers({ db, payments, mailer }));
const queue = world.queue(billing);
db.plans.set("bob", { name: "free", cents: 0 });
for (const customer of ["ada", "bob", "eve"]) {
  await subscribe(queue, { customer, startDate: "2027-01-31 09:00", tz: "Europe/Berlin" });
}

// Ada pays each invoice within a day, and the provider repeats its webhooks. Eve never pays.
for (let day = 0; day < 62; day++) {
  await world.advance("1d");
  for (const [id, { customer }] of payments.invoices) {
    if (customer === "ada") await receivePayment(queue, payments.pay(id));
  }
}
await world.drain();

async function printHistory(customer) {
  const { jobs } = await queue.searchJobs({ tag: `customer:${customer}` });
  for (const { id } of jobs) {
    const job = await queue.getJob(id);
    const outcome = job.state === "completed" ? job.returnValue : (await queue.explain(id)).text;
    console.log(customer, new Date(job.scheduledAt).toISOString(), outcome);
  }
}
for (const customer of ["ada", "bob", "eve"]) await printHistory(customer);

const quota = createQuota(20, world.connection);
world.worker(campaigns, campaignHandlers({ db, mailer, quota }));
const mails = world.queue(campaigns);
const customers = Array.from({ length: 100 }, (_, number) => `customer-${number}`);
await startCampaign(mails, "spring", customers);
for (const day of ["Friday", "Saturday", "Sunday", "Monday"]) {
  await world.advance(day === "Friday" ? "8h" : "1d");
  console.log(`${day}: ${await db.countSent("spring")} of ${customers.length} sent`);
}
console.log(`${await cancelCampaign(mails, "spring")} cancelled`);

await quota.close();
await world.close();
