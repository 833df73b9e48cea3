/** A worker whose declared limit must hold after its server has lost it. */

import { expect } from "vitest";
import { defineQueue, Queue, Worker } from "../../../../src/index.ts";
import { until } from "../../../support/until.ts";
import { closing } from "../connection/everyday-use.ts";
import { openEngine, recordingPorts } from "./setup-engine.ts";

/** Starts a worker with ten slots and a declared concurrency of two. The queue uses `operatorUrl`. */
export async function startLimitedWorker(url: string, { name = "calls", operatorUrl = url } = {}) {
  const ports = recordingPorts();
  const engine = openEngine({ connection: url, ports });
  const calls = defineQueue(name, { jobs: { call: {} }, limits: { concurrency: 2 } });
  const queue = closing(
    new Queue(calls, { connection: openEngine({ connection: operatorUrl }), retryOnDisconnect: "30s" }),
  );
  const limitsSeen: unknown[] = [];
  const call = async () => void limitsSeen.push((await queue.limits()).concurrency);
  const worker = closing(new Worker(calls, calls.handlers({ call }), { connection: engine, concurrency: 10 }));
  worker.on("error", () => {});
  /** Runs a job, and returns the limit that was stored when it started. */
  async function limitAtNextJob(): Promise<unknown> {
    const count = limitsSeen.length;
    await queue.add("call", {});
    await until(async () => limitsSeen.length > count && (await queue.getJobCounts("active")).active === 0);
    return limitsSeen.at(-1);
  }
  /** Resolves when the worker has lost its connection to `fault`, and has reconnected. */
  async function survive(fault: () => Promise<unknown>): Promise<void> {
    let isBack = false;
    const status = engine.nodeStatus(`emq:{${name}}:`);
    const stop = status.onState((state) => (isBack = state === "ready"));
    await fault();
    await until(() => isBack);
    stop();
    await until(() => queue.limits().then(Boolean, () => false));
  }
  expect(await limitAtNextJob()).toBe(2);
  return { queue, worker, logger: ports.logger, limitsSeen, limitAtNextJob, survive };
}
