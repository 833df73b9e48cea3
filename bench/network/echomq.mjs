/** The scenarios on EchoMQ. */

import { defineQueue, Queue, typed, Worker } from "../../dist/index.js";
import { CHILD_MS, CHILDREN, STEPS } from "./scenarios.mjs";

const workflow = { messages: { approve: typed() } };
const shop = defineQueue("network", {
  jobs: { child: {} },
  workflows: { order: workflow, steps: workflow, call: workflow, children: workflow, message: workflow },
});

const nothing = () => {};

/**
 * The producer and the worker need different connections, or they would take the shortcuts of a single process.
 * `pause(ms)` resolves after that time.
 */
export function openScenarios(connections, pause) {
  let onResumed;
  const callChild = (step, name) => step.call(name, shop.job("child", {}));
  const handlers = shop.handlers({
    child: () => pause(CHILD_MS),
    async order(_, { step }) {
      await step.run("charge", nothing, { undo: nothing });
      if (!(await step.wait("approve", { timeout: "3d" }))) return await step.rollback("not approved");
      await step.run("ship", nothing, { undo: nothing, commit: true });
      return "shipped";
    },
    async steps(_, { step }) {
      for (let at = 0; at < STEPS; at++) await step.run(`step ${at}`, nothing);
    },
    call: (_, { step }) => callChild(step, "child"),
    children: (_, { step }) => Promise.all(Array.from({ length: CHILDREN }, (_, at) => callChild(step, `child ${at}`))),
    async message(_, { step }) {
      await step.run("charge", nothing);
      await step.wait("approve", { timeout: "3d" });
      onResumed();
    },
  });
  const queue = new Queue(shop, { connection: connections.producer });
  const worker = new Worker(shop, handlers, { connection: connections.worker, concurrency: CHILDREN });
  const whole = (name) => () => () => queue.addAndWait(name, {});
  const scenarios = {
    order: () => async () => {
      const job = await queue.add("order", {}, { keepResult: "1m" });
      await queue.send(job.id, "approve", {});
      await job.result();
    },
    steps: whole("steps"),
    call: whole("call"),
    children: whole("children"),
    async message() {
      const { id } = await queue.add("message", {});
      while ((await queue.getJob(id)).state !== "scheduled");
      return () => Promise.all([new Promise((resolve) => (onResumed = resolve)), queue.send(id, "approve", {})]);
    },
  };
  return { scenarios, close: () => Promise.all([queue.close(), worker.close()]) };
}
