/**
 * Saves a document twice, watches its run, and searches it. A Python worker computes the vectors.
 *
 *   pip install ./clients/python
 *   node examples/document-pipeline/main.mjs
 */

import { Queue, Worker } from "echomq";
import { Database } from "./database.mjs";
import { changeHandlers, changes, documentHandlers, documents, keyOf, models } from "./pipeline.mjs";
import { startServices } from "./services.mjs";

const db = new Database();
const { connection, stop } = await startServices(db);

const [inbox, runs, model] = [changes, documents, models].map((queue) => new Queue(queue, { connection }));
await model.setLimits(models.limits); // In your deploy script.
const workers = [
  new Worker(changes, changeHandlers(runs), { connection, concurrency: 20 }),
  new Worker(documents, documentHandlers(db), { connection, concurrency: 20 }),
];

const doc = { tenant: "acme", id: "faq" };
for (const days of [14, 30]) {
  await db.save(doc, `We ship worldwide.\nRefunds take ${days} days.\nSupport answers by mail.`);
  await inbox.addAndWait("changed", doc);
}

const { jobs } = await runs.searchJobs({ tag: keyOf(doc) }, { from: "last", limit: 1 });
for await (const event of runs.watch(jobs[0].id)) {
  if (event.type === "progress") console.log(event.progress);
}

const vector = await model.addAndWait("query", { tenant: "acme", text: "How long do refunds take?" });
console.log(await db.search("acme", vector)); // → Refunds take 30 days.

await Promise.all(workers.map((worker) => worker.close()));
await Promise.all([inbox, runs, model].map((queue) => queue.close()));
await stop();
