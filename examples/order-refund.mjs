/**
 * An order that is cancelled and refunded.
 *
 * Each step declares how to undo its work. The customer cancels while the order waits for packing, so the undos run,
 * latest first. The bank is down at first, so the refund is blocked until it is back.
 *
 *   node examples/order-refund.mjs
 */

import { setTimeout } from "node:timers/promises";
import { defineQueue, Queue, typed, UnrecoverableError, Worker } from "echomq";

const orders = defineQueue("orders", {
  workflows: { order: { messages: { packed: typed() }, opts: { attempts: 2, backoff: "10ms" } } },
});

const reservations = new Set();
const charges = new Map();
const parcels = new Set();
let isBankUp = false;

function reserve(key, item) {
  reservations.add(key);
  console.log(`reserved a ${item}`);
}

// An undo also runs for a step that failed or was interrupted, so each one checks that there is something to undo.
function release(reservationKey, item) {
  if (reservations.delete(reservationKey)) console.log(`released the ${item}`);
}

function charge(key, cents) {
  // A decline ends the order and releases its stock. Any other error is retried.
  if (cents > 50_000) throw new UnrecoverableError("the card was declined");
  charges.set(key, cents);
  console.log(`charged ${cents} cents`);
}

function refund(chargeKey) {
  if (!isBankUp) throw new Error("the bank is down");
  if (!charges.has(chargeKey)) return;
  console.log(`refunded ${charges.get(chargeKey)} cents`);
  charges.delete(chargeKey);
}

async function fulfil({ data }, { step }) {
  await step.run("reserve", ({ key }) => reserve(key, data.item), {
    undo: ({ stepKey }) => release(stepKey, data.item),
  });
  await step.run("charge", ({ key }) => charge(key, data.cents), { undo: ({ stepKey }) => refund(stepKey) });
  await step.wait("packed");
  await step.run("ship", ({ key }) => void parcels.add(key), {
    commit: true,
    undo: ({ stepKey }) => parcels.delete(stepKey),
  });
}

const connection = "memory:";
const queue = new Queue(orders, { connection });
const worker = new Worker(orders, orders.handlers({ order: fulfil }), { connection });
const { id } = await queue.add("order", { item: "lamp", cents: 4900 });
while ((await queue.getState(id)) !== "scheduled") await setTimeout(10);

const blocked = new Promise((resolve) => worker.once("blocked", (_job, error) => resolve(error)));
await queue.cancel(id, "the customer changed their mind");
console.log(`the refund is blocked: ${(await blocked).message}`);

// The refund would be tried again within ten minutes. An operator need not wait for that.
isBankUp = true;
await Promise.all([new Promise((resolve) => worker.once("dead", resolve)), queue.retry(id)]);
const { deathReason, cleanUp } = await queue.getJob(id);
console.log(`the order is ${deathReason}, clean-up ${cleanUp}`);

// A bulk retry never ships a cancelled order.
await queue.retryJobs({}, { onSkip: ({ reason }) => console.log(`the bulk retry skipped it: ${reason}`) });

await Promise.all([worker.close(), queue.close()]);
