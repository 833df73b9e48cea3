/** The worker process, which `main.mjs` starts and kills. */

import { Worker } from "echomq";
import { shop, shopHandlers } from "./shop.mjs";

const [connection, providersUrl] = process.argv.slice(2);

async function call(action, request) {
  const response = await fetch(`${providersUrl}/${action}`, { method: "POST", body: JSON.stringify(request) });
  if (!response.ok) throw new Error(`HTTP ${response.status}`);
  return await response.json();
}

// The demo tells its own story, so this hides the warnings about failed attempts.
const logger = { ...console, debug() {}, info() {}, warn() {} };

// A crashed worker's job continues when its lease expires, by default after 30 seconds.
const worker = new Worker(shop, shopHandlers(call), { connection, concurrency: 1, lease: "2s", logger });
worker.on("blocked", () => process.send("blocked"));
process.on("disconnect", () => process.exit());
