/**
 * The smallest complete program: one queue, one worker, one job. No server is needed.
 *
 *   node examples/first-job.mjs
 */

import { defineQueue, Queue, Worker } from "echomq";

const mail = defineQueue("mail", { jobs: { welcome: {} } });
const connection = "memory:";
const queue = new Queue(mail, { connection });

const worker = new Worker(mail, mail.handlers({ welcome: (job) => `sent to ${job.data.to}` }), { connection });
const completed = new Promise((resolve) => worker.once("completed", (job, result) => resolve({ job, result })));

await queue.add("welcome", { to: "ada@example.com" });

const { job, result } = await completed;
console.log(`${job.name}: ${result}`);

await worker.close();
await queue.close();
