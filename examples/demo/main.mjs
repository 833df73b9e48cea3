/**
 * Takes the orders of `shop.mjs` through a crash, an outage and a rejection, and exits with 1 if the providers' ledger
 * is wrong afterwards. This process holds the queue and the providers, and the worker has a process of its own.
 *
 *   npm run demo
 */

import { fork } from "node:child_process";
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import { connect, Queue } from "echomq";
import { createServer } from "echomq/server";
import { Providers } from "./providers.mjs";
import { shop } from "./shop.mjs";

const lamp = { name: "acme/lamp", tenant: "acme", price: 49 };
const desk = { name: "globex/desk", tenant: "globex", price: 320 };
const chair = { name: "acme/chair", tenant: "acme", price: 85 };
const sofa = { name: "globex/sofa", tenant: "globex", price: 740, address: "nowhere" };

const report = ({ name }, text) => console.log(`   ${name.padEnd(13)}${text}`);
const providers = new Providers(report);
const api = createHttpServer((request, response) => {
  answer(request).then(
    (reply) => response.end(JSON.stringify(reply ?? {})),
    () => response.writeHead(503).end(),
  );
});
await once(api.listen(0, "127.0.0.1"), "listening");

// In production, the connection is the URL of your Valkey or Redis.
const store = connect("memory:");
const server = await createServer({ engine: store.engine, port: 0 });
const queue = new Queue(shop, { connection: server.url });
const place = (order) => queue.add("order", order, { keepResult: "1m" });
const finish = (job) => job.result({ timeout: "1m" });

console.log("Two tenants, acme and globex, place orders. Each is charged, then shipped.");
console.log("1. A worker crashes between a charge and its reply.");
let hasCrashed = false;
let worker = startWorker();
await Promise.all([await place(lamp), await place(desk)].map(finish));

console.log("2. The carrier goes down.");
providers.isCarrierUp = false;
const [delayed] = await Promise.all([place(chair), once(worker, "message", { signal: AbortSignal.timeout(60_000) })]);
report(chair, "shipping keeps failing, so the order waits and is not refunded");
await setTimeout(2000);
providers.isCarrierUp = true;
report({ name: "carrier" }, "is back, so the demo retries now instead of within ten minutes");
await queue.retry(delayed.id);
await finish(delayed);

console.log("3. The carrier rejects an address.");
await finish(await place(sofa)).catch((error) => {
  if (error.code !== "job_failed") throw error;
});

worker.disconnect();
await once(worker, "exit");
await queue.close();
await server.close();
await store.release();
api.close();

console.log("Ledger          charges  refunds  parcels");
const isRight = [lamp, desk, chair, sofa].map(checkLedger).every(Boolean);
console.log(
  isRight ? "Each order was charged once, then shipped or refunded. See examples/demo." : "The ledger is wrong.",
);
process.exitCode = isRight ? 0 : 1;

function startWorker() {
  return fork(new URL("worker.mjs", import.meta.url), [server.url, `http://127.0.0.1:${api.address().port}`]);
}

/** Passes a request to the providers. The first one, a charge, goes through, but its worker never learns that. */
async function answer(request) {
  const reply = providers[request.url.slice(1)](await json(request));
  if (!hasCrashed) {
    hasCrashed = true;
    const { pid } = worker;
    worker.kill("SIGKILL");
    const [, signal] = await once(worker, "exit");
    worker = startWorker();
    report({ name: "worker" }, `process ${pid} killed with ${signal}, process ${worker.pid} takes over`);
  }
  return reply;
}

/** Prints an order's row, and returns whether it is right. */
function checkLedger(order) {
  const { charges, refunds, parcels } = providers.ledgerOf(order);
  report(order, [charges, refunds, parcels].map((count) => String(count).padStart(7)).join("  "));
  return charges === 1 && (order === sofa ? refunds === 1 && parcels === 0 : refunds === 0 && parcels === 1);
}
