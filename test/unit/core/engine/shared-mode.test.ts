/** What is rejected and what works when programs using protocol 3 may share the queues. */

import { describe, expect, it } from "vitest";
import { assertOwnWire, isSharedMode } from "../../../../src/core/engine/shared-mode.ts";
import { QueueCore } from "../../../../src/features/queue/queue.ts";
import { WorkerCore } from "../../../../src/features/worker/worker.ts";
import type { WorkerOptions } from "../../../../src/features/worker/worker-options.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";
import { errorOf } from "../../../support/errors.ts";

const QUEUE = "mail";

function setup(wireVersion = "echomq:3.0.0") {
  const ports = createTestPorts();
  const engine = new EmbeddedEngine({ ports, wireVersion });
  const lease = { engine, release: async () => {} };
  const queue = new QueueCore<Record<string, unknown>>(QUEUE, lease, { node: 1 });
  const worker = (options: WorkerOptions = {}) => new WorkerCore(QUEUE, () => {}, lease, options);
  const keys = async () => await engine.command(["KEYS", `emq:{${QUEUE}}:*`]);
  return { ports, engine, lease, queue, worker, keys };
}

describe("isSharedMode", () => {
  it.each([
    ["echomq:3.0.0", true],
    ["echomq:3.7.1", true],
    ["echomq:4.0.0", false],
    ["echomq:30.0.0", false],
    ["acme:3.0.0", false],
  ])("of %s is %s", (wireVersion, isShared) => {
    expect(isSharedMode({ wireVersion })).toBe(isShared);
  });

  it("is named in the error, with advice", () => {
    expect(() => assertOwnWire({ wireVersion: "echomq:3.0.0" }, "Limits")).toThrow(
      /^Limits cannot be used with wireVersion echomq:3\.0\.0: .*docs\/operate\/shared-mode\.md/,
    );
  });
});

describe("in shared mode", () => {
  it("rejects limits, rates and retention before anything is written", async () => {
    const { queue, worker, lease, keys } = setup();
    const rejected: Readonly<Record<string, () => unknown>> = {
      "setLimits of a ceiling": () => queue.setLimits({ concurrency: 1 }),
      "setLimits of a rate": () => queue.setLimits({ rate: { max: 1, duration: "1ms" } }),
      "setLimits of a name": () => queue.setLimits({ names: { a: { max: 1, duration: "1ms" } } }),
      "a rate of a lane": () => queue.lane("a").rate({ max: 1, duration: "1ms" }),
      setRetention: () => queue.setRetention({ removeOnComplete: 5 }),
      "removeOnComplete of a job": () => queue.add("a", 1, { removeOnComplete: 5 }),
      "removeOnFail of a job": () => queue.add("a", 1, { removeOnFail: true }),
      "removeOnComplete of a worker": () => worker({ removeOnComplete: false }),
      "removeOnFail of a worker": () => worker({ removeOnFail: 5 }),
      "removeOnFail of a queue": () =>
        new QueueCore(QUEUE, lease, { node: 1, defaultJobOptions: { removeOnFail: { age: "1d" } } }),
    };
    for (const [what, call] of Object.entries(rejected)) {
      const error = await errorOf(call);
      expect([what, error.code, error.retryable]).toEqual([what, "shared_mode", false]);
    }
    expect(await keys()).toEqual([]);
  });

  it("validates values first, so that an invalid one is reported as invalid", async () => {
    const { queue } = setup();
    expect((await errorOf(() => queue.setLimits({ rate: { max: 0, duration: "1ms" } }))).code).toBe("invalid_rate");
    expect((await errorOf(() => queue.setRetention({ removeOnComplete: -1 }))).code).toBe("invalid_option");
  });

  it("accepts settings that match protocol 3 behaviour, and keeps every dead job", async () => {
    const { ports, engine, queue, worker } = setup();
    await queue.add("a", 1, { removeOnComplete: true, removeOnFail: false, attempts: 1 });
    await queue.lane("a").limit(3);
    await queue.setRetention({ removeOnComplete: null });
    const running = worker({ removeOnComplete: true, removeOnFail: false });
    await ports.clock.settle();
    expect(await queue.getJobCounts("completed")).toEqual({ completed: 1 });
    const before = await engine.command(["ZCARD", `emq:{${QUEUE}}:dead`]);
    expect(before).toBe(0);
    const closing = running.close();
    await ports.clock.advance(5000);
    await closing;
  });
});

it("applies limits and retention on the current protocol", async () => {
  const { queue } = setup("echomq:4.0.0");
  await queue.setLimits({ concurrency: 1, rate: { max: 1, duration: "1ms" } });
  await queue.setRetention({ removeOnComplete: 5 });
  expect(await queue.retention()).toEqual({ removeOnComplete: 5 });
});
