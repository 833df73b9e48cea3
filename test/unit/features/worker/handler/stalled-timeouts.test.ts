/** An answer that came in time counts, although a blocked event loop reads it after the timeout. */

import { expect, test } from "vitest";
import { defineQueue, type EchoMQError, Queue, Worker } from "../../../../../src/index.ts";
import { stallingFleet } from "../stalling-fleet.ts";

function setup() {
  const fleet = stallingFleet();
  const process = fleet.startProcess();
  /** A service replies after 2 s, while other code blocks for 25 s. */
  const slowlyRead = async () => {
    void process.io(100).then(() => process.block(25_000));
    await process.io(2000);
  };
  return { ...fleet, ...process, slowlyRead };
}

test("a job completes", async () => {
  const { time, events, queue, work, slowlyRead } = setup();
  work(slowlyRead);
  await queue().add("ship", {}, { timeout: "10s" });
  await time.advance("40s");
  expect(events).toEqual(["completed"]);
});

test("a step with one attempt is not undone", async () => {
  const { time, events, queue, work, slowlyRead } = setup();
  work(async (_job, { step }) => {
    await step.run("charge", () => {}, { undo: () => void events.push("refund") });
    await step.run("ship", slowlyRead, { attempts: 1 });
  });
  await queue().add("order", {}, { timeout: "10s" });
  await time.advance("40s");
  expect(events).toEqual(["completed"]);
});

test("a middleware goes on to the handler", async () => {
  const { time, events, queue, connection, slowlyRead } = setup();
  const shop = defineQueue("q", { jobs: { ship: {} } });
  const handlers = shop.handlers({ ship() {} }, { use: [(_job, _context, run) => slowlyRead().then(() => run())] });
  new Worker(shop, handlers, { connection }).on("completed", ({ attempt }) => events.push(`attempt ${attempt}`));
  await queue().add("ship", {}, { timeout: "10s" });
  await time.advance("40s");
  expect(events).toEqual(["attempt 1"]);
});

test("a handler that stops within its grace period is not reported as stuck", async () => {
  const { time, queue, work, io, slowlyRead } = setup();
  const stuck: unknown[] = [];
  work(() => io(1500).then(slowlyRead), { stopGrace: "5s" }).on("stuck", (job) => stuck.push(job));
  const job = await queue().add("ship", {}, { timeout: "1s", attempts: 1 });
  await time.advance("40s");
  expect({ stuck, state: await job.getState() }).toEqual({ stuck: [], state: "dead" });
});

test("a handler that hangs is still stopped", async () => {
  const { time, events, queue, work, io, slowlyRead } = setup();
  work(() => slowlyRead().then(() => io(1e9)), { stopGrace: "1s" });
  await queue().add("ship", {}, { timeout: "10s", attempts: 1 });
  await time.advance("32s");
  expect(events).toEqual([
    "failed: The handler ran longer than its timeout of 10000 ms, during which the event loop was blocked",
  ]);
});

test.each([
  { what: "gets the result", value: "done", outcome: "done" },
  { what: "times out if a large result has expired meanwhile", value: "x".repeat(200_000), outcome: "result_timeout" },
])("a wait $what", async ({ value, outcome }) => {
  const { time, connection, block, startProcess } = setup();
  const other = startProcess();
  other.work(() => other.io(2000).then(() => value));
  const waiting = new Queue("q", { connection }).addAndWait("ship", {}, { timeout: "10s" });
  const result = waiting.catch((error: EchoMQError) => error.code);
  await time.advance(500);
  void block(100_000);
  await time.advance("110s");
  expect(String(await result).slice(0, 20)).toBe(outcome);
});
