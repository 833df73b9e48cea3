/** The time from a message to the line after its `step.wait`, beside the time from an add to the handler's start. */

import { setTimeout as pause } from "node:timers/promises";
import { Queue } from "../../dist/index.js";
import { sharedNow } from "../work/metronome.mjs";
import { startRemote } from "./remote.mjs";
import { median, ratio, table, whole } from "./table.mjs";
import { open } from "./waiting-worker.mjs";

const PLACES = {
  "In another process": (options) => startRemote("waiting-worker.mjs", options),
  "In the producer's process": (options) => {
    const methods = open(options);
    return { call: async (method, argument) => await methods[method](argument), stop: methods.close };
  },
};

export async function resumeLatency(valkey, { samples }) {
  const options = { connection: valkey.url, queueName: "waiting" };
  const rows = [];
  for (const [place, start] of Object.entries(PLACES)) {
    const worker = await start(options);
    const queue = new Queue(options.queueName, { connection: valkey.url });
    try {
      await measure(queue, worker, samples);
      const { startUs, resumeUs } = await measure(queue, worker, samples);
      rows.push([place, whole(startUs), whole(resumeUs), ratio(resumeUs, startUs)]);
    } finally {
      await Promise.all([worker.stop(), queue.close()]);
    }
  }
  return `${table(["Median µs, with the worker", "Add to start", "Message to resume", "Ratio"], rows)}

The worker is idle, and runs ${whole(samples)} jobs after as many for warm-up. A job is suspended before its
message is sent, and counts as resumed at the line after \`step.wait\`.`;
}

async function measure(queue, worker, samples) {
  const [starts, resumes] = [[], []];
  /** Asks for the time first and lets that request arrive, so that it does not compete with the job. */
  const timed = async (point, action) => {
    const reached = worker.call("timeOf", point);
    await pause(1);
    const calledAt = sharedNow();
    const result = await action();
    return { result, us: ((await reached) - calledAt) * 1000 };
  };
  for (let n = 0; n < samples; n++) {
    await worker.call("expectJob");
    const { result: job, us } = await timed("start", () => queue.add("bench", { number: n }));
    starts.push(us);
    while ((await queue.getState(job.id)) !== "scheduled") await pause(1);
    resumes.push((await timed("end", () => queue.send(job.id, "reply", { number: n }))).us);
  }
  return { startUs: median(starts), resumeUs: median(resumes) };
}
