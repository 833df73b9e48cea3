/** A worker enforces deadlines on time, although it rarely sweeps. */

import { expect, it, vi } from "vitest";
import { EchoMQError } from "../../../../../src/protocol/errors.ts";
import { deadlinesKey } from "../../../../../src/transition/store/keys.ts";
import { hang, KEYS, watchedWorker } from "../watched-worker.ts";

const setup = () => watchedWorker({ concurrency: 5, heartbeatInterval: "1m", lease: "1h" });

it.each([[[300, 700]], [[700, 300]]])("aborts each of the jobs with deadlines %j at its own", async (deadlines) => {
  const { world, queue, start } = setup();
  const aborts: unknown[] = [];
  start((job, { signal }) => {
    signal.addEventListener("abort", () => aborts.push([job.data, world.elapsedMs]));
    return hang();
  });
  for (const deadline of deadlines) {
    await queue.add("a", deadline, { deadline });
    await world.settle();
  }
  await world.advance(1000);
  expect(aborts).toEqual([
    [300, 300],
    [700, 700],
  ]);
});

it("starts jobs in order, although only some wait for a check", async () => {
  const { world, engine, queue, start } = setup();
  engine.latencyMs = 5;
  for (const n of [1, 2, 3, 4]) await queue.add("a", n, n % 2 === 1 ? { deadline: 9000 } : {});
  const order: unknown[] = [];
  start((job) => void order.push(job.data));
  await world.advance(200);
  expect(order).toEqual([1, 2, 3, 4]);
});

it("does not start an overdue job, even if the announcement of its cancellation is lost", async () => {
  const { world, engine, queue, start } = setup();
  const handler = vi.fn();
  start(handler);
  await world.advance(100);
  engine.losesMessages = true;
  engine.latencyMs = 20;
  const { id } = await queue.add("a", {}, { deadline: 30 });
  await world.advance(500);
  expect([handler.mock.calls, (await queue.getJob(id))?.deathReason]).toEqual([[], "deadline"]);
});

it("runs a job whose check fails, and reports the error", async () => {
  const { world, queue, start, fail, events } = setup();
  const error = new EchoMQError("permission", "NOPERM");
  const onError = vi.fn();
  fail("OVERDUE", { error, when: "before" }, 1);
  await queue.add("a", {}, { deadline: 9000 });
  start(() => {}).on("error", onError);
  await world.advance(100);
  expect([events, onError.mock.calls]).toEqual([["completed"], [[error]]]);
});

it("sends no check for a plain job, and leaves no deadline of a finished one", async () => {
  const { world, queue, start, command, sentAt } = setup();
  start(() => {});
  await queue.add("a", {});
  await world.advance(100);
  expect(sentAt("OVERDUE")).toEqual([]);
  await queue.add("a", {}, { deadline: "1d" });
  await world.advance(100);
  expect([sentAt("OVERDUE").length, await command("EXISTS", deadlinesKey(KEYS.base))]).toEqual([2, 0]);
});

it.each([
  [true, "absent"],
  [false, "dead"],
])(
  "with removeOnFail: %s, a job that is overdue in its backoff is %s, and reported at once",
  async (removeOnFail, state) => {
    const { world, queue, start } = setup();
    const job = await queue.add("a", {}, { deadline: 300 });
    const deaths: number[] = [];
    start(() => Promise.reject(new Error("No")), { removeOnFail }).on("dead", () => deaths.push(world.elapsedMs));
    await world.advance(400);
    expect([deaths, await job.getState()]).toEqual([[300], state]);
  },
);
