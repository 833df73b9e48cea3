/**
 * Parent and child jobs.
 *
 * A report waits for three files and tolerates one that cannot be read. Its handler then adds a child job per month and
 * waits for those too.
 *
 *   node examples/flow.mjs
 */

import { defineQueue, FlowProducer, Worker } from "echomq";

const files = defineQueue("files", { jobs: { count: { opts: { attempts: 1 } } } });
const pages = defineQueue("pages", { jobs: { draw: {} } });
const reports = defineQueue("reports", { jobs: { report: {} } });

const rows = { "may.csv": 3, "june.csv": 4 };

function count(job) {
  if (!(job.data.path in rows)) throw new Error(`${job.data.path} is not there`);
  return rows[job.data.path];
}

async function report(_, { children }) {
  const counts = (await children.results()).filter(({ queueName }) => queueName === files.name);
  const [lost] = await children.failures();
  const drawn = await children.run(
    Object.fromEntries(counts.map(({ result }, at) => [`page ${at + 1}`, pages.job("draw", { rows: result })])),
  );
  return [...Object.values(drawn), `without ${lost.error.split("\n")[0]}`];
}

const connection = "memory:";
const fileWorker = new Worker(files, files.handlers({ count }), { connection });
const pageWorker = new Worker(pages, pages.handlers({ draw: (job) => `page of ${job.data.rows} rows` }), {
  connection,
});
const reportWorker = new Worker(reports, reports.handlers({ report }), { connection });

const ended = new Promise((resolve) => {
  reportWorker.once("completed", (_, lines) => resolve(lines));
});

const flows = new FlowProducer({ connection });
const file = (path) => files.job("count", { path }, { onFailure: "ignore" });
const { job } = await flows.add({
  ...reports.job("report", {}),
  children: [file("may.csv"), file("june.csv"), file("july.csv")],
});
console.log(`stored: ${(await flows.getFlow({ id: job.id, queueName: reports.name })).childCount} children`);

for (const line of await ended) console.log(line);

await Promise.all([fileWorker.close(), pageWorker.close(), reportWorker.close(), flows.close()]);
