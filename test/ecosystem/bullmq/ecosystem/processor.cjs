/** Runs in a BullMQ sandbox, and crashes on its first attempt. */

module.exports = async function double(job) {
  await job.log(`attempt ${job.attemptsMade}`);
  await job.updateProgress(50);
  // This waits for a reply from the worker, so the calls above have arrived.
  await job.getChildrenValues();
  if (job.attemptsMade === 0) process.exit(1);
  return job.data.number * 2;
};
