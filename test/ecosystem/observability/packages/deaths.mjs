/** Lets a job die in every way, and prints what Sentry gets from the recipe whose path is the argument. */

import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import * as Sentry from "@sentry/node";
import { defineQueue, FlowProducer, Queue, UnrecoverableError, Worker } from "echomq";
import { z } from "zod";
import { localSentry } from "./local-sentry.mjs";

const { reportFailures } = await import(process.argv[2]);
const items = localSentry();
const logger = { debug() {}, info() {}, warn() {}, error() {} };
const work = defineQueue("work", {
  jobs: { throws: {}, slow: {}, invalid: { data: z.string() }, crashes: {}, expires: {}, parent: {}, late: {} },
  workflows: { step: {}, overdue: {}, cancelled: {}, unrefunded: {} },
  defaultJobOptions: { attempts: 1 },
});
const queue = new Queue("work", { defaultJobOptions: { attempts: 1 }, logger });

await queue.add("crashes", {});
const crash = `import { Worker } from "echomq"; new Worker("work", () => process.exit(1), { lease: "1s" });`;
spawnSync(process.execPath, ["--input-type=module", "-e", crash]);

for (const name of ["invalid", "step", "cancelled", "unrefunded"]) await queue.add(name, {});
await queue.add("slow", {}, { timeout: 10 });
await queue.add("expires", {}, { ttl: 1 });
await queue.add("late", {}, { deadline: 1 });
await queue.add("overdue", {}, { deadline: "1s" });
const flows = new FlowProducer();
await flows.add({ ...work.job("parent", {}), children: [work.job("throws", {})] });
await sleep(5);

const fail = () => Promise.reject(new TypeError("fetch failed", { cause: new Error("refused") }));
const cancelledWith =
  (undo) =>
  async (job, { step }) => {
    await step.run("charge", () => {}, { undo });
    await step.run("cancel", () => queue.cancel(job.id));
    await step.sleep("wait", "1d");
  };
const handlers = {
  throws: fail,
  slow: (_job, { signal }) => once(signal, "abort"),
  step: (_job, { step }) => step.run("charge", fail),
  overdue: (_job, { step }) => step.sleep("wait", "1d"),
  cancelled: cancelledWith(() => {}),
  unrefunded: cancelledWith(() => {
    throw new UnrecoverableError("no refund");
  }),
};
const run = work.handlers((job, context) => handlers[job.name](job, context));
const worker = reportFailures(new Worker(work, run, { crashLimit: 1, logger }), logger);
// Invalid data is retried for half an hour, in case a deploy is in progress.
worker.on("attempt-failed", (job, { willRetry }) => willRetry && queue.promote(job.id));
let left = 11;
await new Promise((resolve) => worker.on("dead", () => --left === 0 && resolve()));
await Promise.all([worker.close(), queue.close(), flows.close()]);
await Sentry.close();

const events = items.filter(({ type }) => type === "event").map(({ body }) => body);
const textOf = ({ tags, exception }) => `${tags.job} ${tags.reason}: ${exception.values[0].value}`;
console.log(JSON.stringify(events.map(textOf)));
