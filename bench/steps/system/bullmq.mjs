/**
 * A BullMQ job that stores each step's result with `updateData`, and waits as a delayed job. It has no undos or lanes.
 */

import { setTimeout as pause } from "node:timers/promises";
import { DelayedError, Queue, Worker } from "bullmq";
import { AGENT_STEPS, APPROVAL_MS, AT_ONCE, WholeWorkflows } from "../whole-workflows.mjs";

async function step(job, name, run) {
  if (!(name in job.data)) await job.updateData({ ...job.data, [name]: await run() });
}

export function open({ valkeyUrl }) {
  const work = new WholeWorkflows(pause);
  const handlers = {
    async order(job, token) {
      const { serial } = job.data;
      await step(job, "reserve", () => work.act(serial));
      await step(job, "charge", () => work.charge(serial));
      if (job.data.approve === undefined) {
        await job.moveToDelayed(Date.now() + APPROVAL_MS, token);
        throw new DelayedError();
      }
      await step(job, "ship", () => work.act(serial));
      // The completion stores the last result.
      return await work.act(serial);
    },
    async agent(job) {
      for (let turn = 0; turn < AGENT_STEPS; turn++) await step(job, `turn ${turn}`, () => work.think(turn));
    },
  };
  const { hostname: host, port } = new URL(valkeyUrl);
  const connection = { host, port: Number(port) };
  const queue = new Queue("shop", { connection, defaultJobOptions: { attempts: 10, removeOnComplete: 1000 } });
  const handle = (job, token) => handlers[job.name](job, token);
  const worker = new Worker("shop", handle, { connection, concurrency: 2 * AT_ONCE });
  worker.on("completed", (job) => work.noteDone(job.data.serial));
  const system = {
    start: async (name, data) => (await queue.add(name, data)).id,
    async approve(id) {
      const job = await queue.getJob(id);
      await job.updateData({ ...job.data, approve: {} });
      await job.promote();
    },
    isBusy: async () => (await queue.getActiveCount()) > 0,
  };
  return { costPerWorkflow: (load) => work.measure(system, load) };
}
