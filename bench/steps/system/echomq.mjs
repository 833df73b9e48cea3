/** EchoMQ, with a worker that has default options apart from its concurrency. */

import { Queue, Worker } from "../../../dist/index.js";
import { startMeter } from "../../meter.mjs";
import { runSteps, stepsPerSecond } from "../workload.mjs";

export function open({ valkeyUrl: connection, valkeyPid, concurrency }) {
  let current;
  let onCompleted;
  const queue = new Queue("workflows", { connection });
  const handler = (_, { step }) => step.version(1).then(() => current(step.run));
  const worker = new Worker("workflows", handler, { connection, concurrency });
  worker.on("completed", () => onCompleted());
  worker.on("failed", (_, error) => {
    console.error(error);
    process.exit(1);
  });
  const runAll = (count, body) =>
    new Promise((resolve, reject) => {
      let left = count;
      current = body;
      onCompleted = () => --left === 0 && resolve();
      queue.addBulk(Array.from({ length: count }, () => ({ name: "bench", data: {} }))).catch(reject);
    });
  return {
    stepsPerSecond: (load) => stepsPerSecond(runAll, load),
    /** Includes adding each job and deleting its journal. */
    async costPerStep({ workflows, steps }) {
      const read = startMeter(valkeyPid);
      for (let n = 0; n < workflows; n++) await runAll(1, (runStep) => runSteps(runStep, steps));
      return read(workflows * steps);
    },
  };
}
