/** EchoMQ with a defined workflow, whose caller waits for its result. */

import { defineQueue, Queue, typed, Worker } from "../../../dist/index.js";
import { costPerWorkflow } from "../workload.mjs";

export async function open({ valkeyUrl: connection, concurrency }) {
  let current;
  const definition = defineQueue("workflows", { workflows: { bench: { result: typed() } } });
  const queue = new Queue(definition, { connection });
  const handlers = definition.handlers({ bench: (_, { step }) => current(step.run) });
  await new Worker(definition, handlers, { connection, concurrency }).waitUntilReady();
  const runOne = (body) => {
    current = body;
    return queue.addAndWait("bench", {});
  };
  return { costPerWorkflow: (load) => costPerWorkflow(runOne, load) };
}
