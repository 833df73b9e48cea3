/**
 * An order that is cancelled and refunded.
 *
 * Each step declares how to undo its work. The customer cancels while the order waits for packing, so the undos run,
 * latest first. The refund fails at first, and an operator repeats it.
 *
 *   node examples/order-refund.mjs
 */

import { setTimeout } from "node:timers/promises";
import { defineQueue, Queue, typed, Worker } from "echomq";

const orders = defineQueue("orders", { workflows: { order: { messages: { packed: typed() } } } });

const reservations = new Set();
const charges = new Map();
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
  await step.run("charge", ({ key }) => charge(key, data.cents), {
    undo: ({ stepKey }) => refund(stepKey),
    undoAttempts: 2,
    backoff: "10ms",
  });
  await step.wait("packed");
  await step.run("ship", () => console.log(`shipped the ${data.item}`));
}

const queue = new Queue(orders);
const worker = new Worker(orders, orders.handlers({ order: fulfil }));
const { id } = await queue.add("order", { item: "lamp", cents: 4900 });
while ((await queue.getState(id)) !== "scheduled") await setTimeout(10);

/** Waits until the order is dead after `action`, and prints how its clean-up went. */
async function report(action) {
  await Promise.all([new Promise((resolve) => worker.once("failed", resolve)), action()]);
  const { deathReason, cleanUp } = await queue.getJob(id);
  console.log(`the order is ${deathReason}, clean-up ${cleanUp}`);
}

await report(() => queue.cancel(id, "the customer changed their mind"));

// A bulk retry never ships a cancelled order.
await queue.retryJobs({}, { onSkip: ({ reason }) => console.log(`the bulk retry skipped it: ${reason}`) });

isBankUp = true;
await report(() => queue.retry(id, { cleanUp: true }));

await Promise.all([worker.close(), queue.close()]);
