/** A worker whose jobs wait for one message. It notes when each job starts, and when it goes on after the message. */

import { setTimeout as pause } from "node:timers/promises";
import { Worker } from "../../dist/index.js";
import { signal } from "../meter.mjs";
import { sharedNow } from "../work/metronome.mjs";

/** Leaves time for a job to suspend or complete, and for the worker to become idle. */
const SETTLE_MS = 3;

export function open({ connection, queueName }) {
  let reached;
  const worker = new Worker(
    queueName,
    async (_, { step }) => {
      reached.start.tell(sharedNow());
      await step.wait("reply");
      reached.end.tell(sharedNow());
    },
    { connection, concurrency: 10 },
  );
  return {
    expectJob() {
      reached = { start: signal(), end: signal() };
    },
    async timeOf(point) {
      const at = await reached[point].heard;
      await pause(SETTLE_MS);
      return at;
    },
    close: () => worker.close(),
  };
}
