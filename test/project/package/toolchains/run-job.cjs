/** Runs a job that fails once and then returns 42. */
exports.runJob = async ({ Queue, Worker }, options) => {
  const name = `q${Math.random().toString(36).slice(2)}`;
  const queue = new Queue(name, options);
  let runs = 0;
  const handler = (job) => {
    if (++runs === 1) throw new Error("first attempt");
    return job.data.n * 2;
  };
  const worker = new Worker(name, handler, options);
  // The add rejects with the same fatal error. Left unhandled on the worker, it would set the exit code.
  worker.on("error", (error) => console.error(error.message));
  const completed = new Promise((resolve) => worker.once("completed", (_job, result) => resolve(result)));
  try {
    await queue.add("double", { n: 21, secret: "payload-text" }, { attempts: 2, backoff: 0 });
    return await completed;
  } finally {
    await worker.close();
    await queue.close();
  }
};

/** Runs the job in memory, in a folder and on the server. */
exports.runEverywhere = async (echomq) => {
  const results = [];
  for (const connection of ["memory:", `file:jobs-${process.pid}`, process.env.VALKEY_URL]) {
    results.push(await exports.runJob(echomq, { connection }));
  }
  return results;
};

exports.print = (value) => console.log(JSON.stringify(value));
