/** A sandboxed worker in a pool. */

import { expect, it, onTestFinished } from "vitest";
import { until } from "../../../support/until.ts";
import { echomq, sandboxed, writeModule } from "./sandboxed.ts";

it("holds the pool's slot while its sandbox runs, and returns it when the sandbox dies", async () => {
  const pool = new echomq.WorkerPool({ concurrency: 1 });
  const file = writeModule(`export default (job, { signal }) => new Promise(() => {
    signal.addEventListener("abort", () => process.exit(1));
    void job.updateProgress(1);
  });`);
  const { queue } = sandboxed(file, { sandbox: "thread", pool });
  const { id } = await queue.add("long", {});
  await until(async () => (await queue.getJob(id))?.progress === 1);

  const other = new echomq.Queue(`${queue.name}-other`, { connection: "memory:" });
  const worker = new echomq.Worker(other.name, () => "ran", { connection: "memory:", pool });
  onTestFinished(async () => void (await Promise.all([worker.close(), other.close()])));
  const result = other.addAndWait("quick", {});
  await until(async () => worker.health().lastReplyAt !== undefined && (await other.getJobCounts()).pending === 1);
  expect(worker.health().running).toBe(0);
  await queue.cancel(id);
  expect(await result).toBe("ran");
});
