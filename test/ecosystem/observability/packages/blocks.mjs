/** Blocks a workflow in several ways, and prints what Sentry gets from the recipe whose path is the argument. */

import * as Sentry from "@sentry/node";
import { Queue, Worker } from "echomq";
import handlers, { orders } from "./blocks-handlers.mjs";
import { localSentry } from "./local-sentry.mjs";

const { reportFailures } = await import(process.argv[2]);
const items = localSentry();
const logger = { debug() {}, info() {}, warn() {}, error() {} };
const queue = new Queue(orders, { logger });
const options = { attempts: 1, crashLimit: 1, logger };

/** Runs a worker until it has blocked `count` workflows. */
async function block(count, worker) {
  let left = count;
  await new Promise((resolve) => reportFailures(worker, logger).on("blocked", () => --left === 0 && resolve()));
  await worker.close();
}

await queue.add("crashes", {});
const module = new URL("./blocks-handlers.mjs", import.meta.url);
await block(1, new Worker(orders, module, { ...options, sandbox: "process" }));

for (const name of ["step", "guarded", "changed"]) await queue.add(name, {});
await block(3, new Worker(orders, handlers, options));
await queue.close();
await Sentry.close();

const events = items.filter(({ type }) => type === "event").map(({ body }) => body);
const textOf = ({ tags, exception }) => `${tags.job} ${tags.reason}: ${exception.values[0].value}`;
console.log(JSON.stringify(events.map(textOf)));
