/** Calls that a new user makes, and what is logged without listeners. */

import { expect, it, onTestFinished, vi } from "vitest";
import { Queue, Worker } from "../../../../src/index.ts";
import { nodePorts } from "../../../../src/runtime/platform/node-ports.ts";

const connection = "memory:ordinary-input";

function openQueue(name: string): Queue {
  const queue = new Queue(name, { connection });
  onTestFinished(() => queue.close());
  return queue;
}

it("adds a job without data", async () => {
  const queue = openQueue("bare");
  const { id } = await queue.add("cleanup");
  expect((await queue.getJob(id))?.data).toEqual({});
});

it("treats a delay that is already past as now", async () => {
  const queue = openQueue("past");
  const { id } = await queue.add("n", {}, { delay: -5 });
  expect((await queue.getJob(id))?.state).toBe("pending");
});

it("treats a numeric jobId as its string", async () => {
  const queue = openQueue("numeric");
  await queue.add("n", {}, { jobId: 42 });
  expect((await queue.getJob("42"))?.jobId).toBe("42");
  expect((await queue.add("n", {}, { jobId: "42" })).outcome).toBe("duplicate");
  await expect(queue.add("n", {}, { jobId: 2 ** 60 })).rejects.toMatchObject({ code: "invalid_job_id" });
});

it.each([false, true])("logs a dead job once unless there is a failed listener (%s)", async (hasListener) => {
  const logger = { debug() {}, info() {}, warn: vi.fn(), error() {} };
  const worker = new Worker("dying", () => Promise.reject(new Error("\x1b[31m")), { connection, logger });
  worker.on("attempt-failed", () => {});
  if (hasListener) worker.on("failed", () => {});
  await expect(openQueue("dying").addAndWait("n", {}, { opts: { attempts: 2, backoff: 0 } })).rejects.toThrow();
  await worker.close();
  expect(logger.warn.mock.calls).toEqual(hasListener ? [] : [[expect.stringContaining("is dead: Error: \\u001b[31m")]]);
});

it("escapes control characters in the default log", () => {
  const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  nodePorts().logger.warn("a\x9b", { error: new Error("\x1b\r") });
  expect(write).toHaveBeenCalledWith("echomq warn: a\\u009b error=\\u001b\\u000d\n");
});
