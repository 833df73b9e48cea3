/**
 * A workflow with durable steps.
 *
 * An order is charged, waits for approval and is shipped by a child job. Its worker is replaced while it waits. The new
 * worker replays the handler, but does not charge the card again.
 *
 *   node examples/steps.mjs
 */

import { setTimeout } from "node:timers/promises";
import { defineQueue, Queue, typed, UnrecoverableError, Worker } from "echomq";

const warehouse = defineQueue("warehouse", { jobs: { ship: {} } });
const orders = defineQueue("orders", {
  workflows: { order: { result: typed(), messages: { approve: typed(), reject: typed() } } },
});

const charges = new Set(); // Stands in for a payment provider.
const parcels = new Set(); // And for a carrier.

function charge({ attempt, key }, item) {
  console.log(`charging the card, attempt ${attempt}`);
  if (attempt === 1) throw new Error("the bank is busy");
  if (item === "yacht") throw new UnrecoverableError("the card was declined"); // Ends the order, without a retry.
  charges.add(key);
  return { payment: "pay-1" };
}

// An undo also runs for a step that failed, so the charge may not exist.
function refund({ stepKey }) {
  if (charges.delete(stepKey)) console.log("refunding the card");
}

// The order's ID is the idempotency key, so that the order can also recall the parcel.
function ship({ data }) {
  parcels.add(data.orderId);
  return `shipped a ${data.item}`;
}

async function fulfil(job, { step }) {
  await step.run("charge", (context) => charge(context, job.data.item), { backoff: "10ms", undo: refund });
  await step.sleep("cool-off", "50ms");
  const reply = await step.wait("review", { for: ["approve", "reject"], timeout: "3d" });
  if (reply?.name !== "approve") {
    await step.rollback("rejected");
    return "refunded";
  }
  const parcel = await step.call("ship", warehouse.job("ship", { ...job.data, orderId: job.id }), {
    commit: true,
    undo: () => parcels.delete(job.id),
  });
  return `${parcel}, approved by ${reply.data.by}`;
}

const connection = "memory:";
const queue = new Queue(orders, { connection });
const handlers = orders.handlers({ order: fulfil });
const shipper = new Worker(warehouse, warehouse.handlers({ ship }), { connection });
const oldWorker = new Worker(orders, handlers, { connection });
const order = await queue.add("order", { item: "lamp" }, { jobId: "order-4711" });

while ((await queue.getSteps(order.id)).length < 3) await setTimeout(10);
await oldWorker.close();
for (const { name, state } of await queue.getSteps(order.id)) console.log(`${name}: ${state}`);

// The key makes a double click harmless.
const approve = () => queue.send("order-4711", "approve", { by: "ada" }, { key: "click-1" });
console.log(`approval: ${await approve()}, then ${await approve()}`);

const newWorker = new Worker(orders, handlers, { connection });
console.log(await order.result());

await Promise.all([newWorker.close(), shipper.close(), queue.close()]);
