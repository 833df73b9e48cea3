/** The warning about jobs that are lost because no connection was set. */

import { expect, it, onTestFinished, vi } from "vitest";
import { Queue, Worker } from "../../../../src/index.ts";
import { EngineRegistry } from "../../../../src/runtime/connection/engine-registry.ts";
import { warnOfUnprocessedAtExit } from "../../../../src/runtime/connection/unprocessed-warning.ts";
import { nodePorts } from "../../../../src/runtime/platform/node-ports.ts";

it("warns at exit only about unprocessed jobs, and only if no connection was set", async () => {
  const once = vi.spyOn(process, "once").mockReturnValue(process);
  onTestFinished(() => {
    once.mockRestore();
  });
  const exit = () => {
    for (const [event, listener] of once.mock.calls) if (event === "exit") listener();
  };
  const logger = { debug() {}, info() {}, warn: vi.fn(), error() {} };
  const unused = { truePath: vi.fn(), openFolder: vi.fn(), openServer: vi.fn() };
  const registry = new EngineRegistry({
    ...unused,
    ports: nodePorts(),
    env: {},
    onDefaultStore: warnOfUnprocessedAtExit,
  });
  const unnamed = () => registry.lease(undefined, { logger }).engine;
  registry.lease("memory:", { logger });
  expect(once).not.toHaveBeenCalled();

  const queue = new Queue("q", { connection: unnamed() });
  const worker = new Worker("q", () => {}, { connection: unnamed(), removeOnComplete: false });
  await queue.addAndWait("n", {});
  await worker.close();
  exit();
  expect(logger.warn).not.toHaveBeenCalled();

  await queue.add("n", {}, { lane: "a" });
  await queue.add("n", {}, { delay: "1h" });
  await queue.close();
  exit();
  expect(logger.warn.mock.calls).toEqual([
    [expect.stringContaining("only in memory"), expect.objectContaining({ jobs: 2 })],
  ]);
});
