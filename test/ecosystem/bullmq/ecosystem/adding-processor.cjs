/** Runs in a BullMQ sandbox, and adds a job through a queue of its own. The job's data is the connection. */

const { Queue } = require("bullmq");

module.exports = async function add(job) {
  const queue = new Queue("inner", { connection: job.data });
  await queue.add("added", {});
  await queue.close();
};
