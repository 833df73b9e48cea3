/** The calls that steps and messages cost on a real server. */

import { expect, it, vi } from "vitest";
import type { Handler } from "../../../../src/index.ts";
import { useServer } from "../../../support/server/use-server.ts";
import { until } from "../../../support/until.ts";
import { portsOff, WorkerSetup } from "./setup-worker.ts";

const server = useServer();

/** A worker on the producer's connection. Its clock moves only when the test says so. */
function setup(name: string, handler: Handler) {
  const ports = portsOff(0);
  const time = { now: Date.now() };
  const test = new WorkerSetup(server(), name, { ...ports, clock: { ...ports.clock, now: () => time.now } });
  /** The commands in order, with a `|` after those of each tick. */
  const calls: string[] = [];
  const act = test.engine.act.bind(test.engine);
  vi.spyOn(test.engine, "act").mockImplementation((command, keys, args) => {
    calls.push(command);
    process.nextTick(() => calls.at(-1) !== "|" && calls.push("|"));
    return act(command, keys, args);
  });
  const worker = test.worker(handler, { connection: test.engine, concurrency: 10 });
  const results: unknown[] = [];
  worker.on("completed", (_, result) => void results.push(result));
  async function resumed() {
    const { id } = await test.queue.add("flow", {});
    await until(async () => (await test.queue.getState(id)) === "scheduled");
    calls.length = 0;
    await test.queue.send(id, "go", 7);
    await until(() => results.length === 1);
    return results[0];
  }
  return { queue: test.queue, time, calls, results, resumed };
}

it("a resumed job gets its journal with the claim", async () => {
  const { calls, resumed } = setup("carried", (_, { step }) => step.wait("go"));
  expect(await resumed()).toEqual({ name: "go", data: 7 });
  expect(calls.filter((command) => ["SREAD", "SPOLL", "SSAVE"].includes(command))).toEqual(["SSAVE"]);
});

it("a handler that reaches its first step late reads its journal again", async () => {
  const { time, calls, resumed } = setup("late", (_, { step }) => {
    time.now += 100;
    return step.wait("go");
  });
  expect(await resumed()).toEqual({ name: "go", data: 7 });
  expect(calls).toContain("SREAD");
});

it("steps of different jobs that end in one turn of the event loop are stored in one tick", async () => {
  const waiting: (() => void)[] = [];
  const { queue, calls, results } = setup("gathered", (_, { step }) =>
    step.run("work", () => new Promise<void>((resolve) => waiting.push(resolve))),
  );
  await queue.addBulk([1, 2, 3].map((number) => ({ name: "flow", data: { number } })));
  await until(() => waiting.length === 3 && calls.filter((command) => command === "SSAVE").length === 3);
  // A result would wait for the write that opens its journal. Replies come in order, so those have arrived after this.
  await queue.getJobCounts();
  calls.length = 0;
  for (const resolve of waiting) setImmediate(resolve);
  await until(() => results.length === 3);
  expect(calls.join(" ")).toContain("SSAVE SSAVE SSAVE");
});

it("an ask that is answered at once costs at most nine script calls", { tags: "slow" }, async () => {
  const { queue, calls } = setup("asked", async (_, { step }) => {
    await step.version(1);
    for (let at = 0; ; at++) await step.reply(`reply-${at}`, await step.wait(`ask-${at}`, { for: "go" }), at);
  });
  const { id } = await queue.add("flow", {}, { jobId: "asked" });
  const costs: number[] = [];
  for (let at = 0; at < 11; at++) {
    calls.length = 0;
    expect(await queue.ask("asked", "go")).toBe(at);
    await until(async () => (await queue.getState(id)) === "scheduled");
    costs.push(calls.filter((command) => !["|", "STATE", "SWEEP"].includes(command)).length);
  }
  // This is the median, because the first ask also subscribes, and the worker's timers can add a call to any.
  expect(costs.toSorted((a, b) => a - b)[5]).toBeLessThanOrEqual(9);
});
