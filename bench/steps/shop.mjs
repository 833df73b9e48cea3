/** The workflows of whole-workflows.mjs on EchoMQ, written as the README recommends. */

import { defineQueue, Queue, typed, Worker } from "../../dist/index.js";
import { AGENT_STEPS, APPROVAL_MS, AT_ONCE } from "./whole-workflows.mjs";

const SHOP = {
  workflows: {
    order: { data: typed(), messages: { approve: typed() } },
    agent: { data: typed() },
  },
  lane: (data) => data.tenant,
};

const undo = () => {};

/**
 * Starts a queue and a worker for `work`, a `WholeWorkflows`, and returns the system that its `run` takes. The worker's
 * option `history` turns history on.
 */
export function openShop(work, connection, workerOptions = {}) {
  const shop = defineQueue("shop", { ...SHOP, ...(workerOptions.history && { history: { age: "forever" } }) });
  const handlers = shop.handlers({
    async order({ data: { serial } }, { step }) {
      await step.run("reserve", () => work.act(serial));
      await step.run("charge", () => work.charge(serial), { undo });
      if (!(await step.wait("approve", { timeout: APPROVAL_MS }))) return await step.rollback("not approved");
      await step.run("ship", () => work.act(serial), { commit: true, undo });
      return await step.run("notify", () => work.act(serial));
    },
    async agent(_, { step }) {
      for (let turn = 0; turn < AGENT_STEPS; turn++) await step.run(`turn ${turn}`, () => work.think(turn));
    },
  });
  const queue = new Queue(shop, { connection, node: 1 });
  const worker = new Worker(shop, handlers, { connection, concurrency: 2 * AT_ONCE, ...workerOptions });
  worker.on("completed", (job) => work.noteDone(job.data.serial));
  return {
    start: async (name, data) => (await queue.add(name, data)).id,
    approve: (id) => queue.send(id, "approve", {}),
    isBusy: async () => (await queue.getJobCounts()).active > 0,
    close: () => Promise.all([queue.close(), worker.close()]),
  };
}
