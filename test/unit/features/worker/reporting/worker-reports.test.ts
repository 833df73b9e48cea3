/** What a worker tells its listeners, its log and its health check, and what its handlers may write. */

import { describe, expect, it, vi } from "vitest";
import { type HealthInput, judgeHealth } from "../../../../../src/features/worker/reporting/worker-health.ts";
import { EchoMQError, snooze } from "../../../../../src/index.ts";
import { hang, watchedWorker } from "../watched-worker.ts";

it("calls a once listener once, and a removed one never", async () => {
  const { world, start } = watchedWorker();
  const [once, removed] = [vi.fn(), vi.fn()];
  await world.addMany(3);
  const worker = start(() => 7)
    .once("completed", once)
    .on("completed", removed)
    .off("completed", removed);
  await world.advance(100);
  expect([once.mock.calls, removed.mock.calls]).toEqual([[[expect.anything(), 7]], []]);
  expect(worker.health()).toMatchObject({ running: 0, buffered: 0, unsettled: 0 });
});

it("is running from its start to its close, also while paused", async () => {
  const { world, start } = watchedWorker();
  await world.add();
  const worker = start();
  const states = [worker.isRunning()];
  await world.advance(10);
  await worker.pause({ waitForActive: false });
  states.push(worker.isRunning());
  void worker.close();
  expect([...states, worker.isRunning()]).toEqual([true, true, false]);
});

it("learns at once that an operator has paused it, and not another worker", async () => {
  const { world, queue, start } = watchedWorker({ heartbeatInterval: "1m" });
  const [first, second] = [start(), start()];
  await world.advance(10);
  await queue.pauseWorker(second.id);
  await world.advance(10);
  expect([first.isPausedRemotely(), second.isPausedRemotely(), second.isPaused()]).toEqual([false, true, false]);
});

it("reports a long run only for a job without a timeout", async () => {
  const { world, start } = watchedWorker({ concurrency: 2, warnAfter: 300 });
  const [, id] = await world.add({ opts: { timeout: 9000 } }, {});
  const ids: string[] = [];
  const worker = start(hang).on("long-running", (_job, details) => ids.push(details.id));
  await world.advance(2000);
  expect([ids, worker.health().longRunning]).toEqual([[id], 1]);
});

it("reports each unknown name once, and a job without one as default", async () => {
  const { world } = watchedWorker();
  await world.add({}, { name: "b" }, { name: "b" });
  const names: string[] = [];
  world.worker({ a() {} }).on("unknown-name", ({ name }) => names.push(name));
  await world.advance(3000);
  expect(names).toEqual(["default", "b"]);
});

it.each([
  [{}, "The job was cancelled", 0],
  [{ deadline: 50 }, "The job was cancelled or missed its deadline", 1],
])("a job with %j that snoozes after an unheard cancellation fails with %j", async (opts, message, lines) => {
  for (const isHeard of [true, false]) {
    const { world, engine, queue, logger } = watchedWorker();
    engine.losesMessages = true;
    const { id } = await queue.add("a", {}, opts);
    const [failed, attemptFailed] = [vi.fn(), vi.fn()];
    const worker = world.worker(() => world.pause(100).then(() => Promise.reject(snooze(900))));
    if (isHeard) worker.on("failed", failed).on("attempt-failed", attemptFailed);
    await world.advance(10);
    if (!("deadline" in opts)) await queue.cancel(id);
    await world.advance(200);
    if (isHeard)
      expect([failed.mock.calls, attemptFailed.mock.calls]).toMatchObject([[[{ id }, { message }, "dead"]], []]);
    else expect(logger.lines).toHaveLength(lines);
  }
});

it("numbers failures without the snoozes between them", async () => {
  const { world, start } = watchedWorker({ backoff: 10, attempts: 2 });
  const errors = [snooze(5), new Error("No"), snooze(5), new EchoMQError("invalid_name", "No")];
  const seen: unknown[] = [];
  await world.add();
  start(() => Promise.reject(errors.shift() as Error)).on("attempt-failed", (_job, { attempt, willRetry }) =>
    seen.push([attempt, willRetry]),
  );
  await world.advance(500);
  expect(seen).toEqual([
    [1, true],
    [2, false],
  ]);
});

it.each([
  [false, 2],
  [true, 0],
])("logs a failing service once a minute, unless it has a listener (%s)", async (hasListener, lines) => {
  const { world, start, fail, logger } = watchedWorker({ heartbeatInterval: "1m", lease: "1h" });
  fail("OVERDUE", { error: new EchoMQError("permission", "NOPERM"), when: "before" });
  const worker = start(() => {});
  if (hasListener) worker.on("error", () => {});
  for (const ms of [59_000, 1000, 1000]) {
    await world.add({ opts: { deadline: 1 } });
    await world.advance(ms);
  }
  expect(logger.messages("warn")).toEqual(
    Array(lines).fill('worker of queue "mail": checking deadlines failed: NOPERM'),
  );
});

it("logs only the first of several services that fail in the same minute", async () => {
  const { world, start, fail, logger } = watchedWorker({ heartbeatInterval: "1s", lease: "1h" });
  const refusal = { error: new EchoMQError("permission", "NOPERM"), when: "before" };
  fail("OVERDUE", refusal);
  start(() => {});
  await world.add({ opts: { deadline: 1 } });
  await world.advance(5000);
  fail("SWEEP", refusal);
  await world.advance(30_000);
  expect(logger.messages("warn")).toEqual(['worker of queue "mail": checking deadlines failed: NOPERM']);
});

it("goes on logging a failing service after the clock moves back", async () => {
  const { world, start, fail, logger } = watchedWorker({ heartbeatInterval: "1m", lease: "1h" });
  fail("OVERDUE", { error: new EchoMQError("permission", "NOPERM"), when: "before" });
  start(() => {});
  for (const ms of [0, -600_000]) {
    world.ports.clock.shift(ms);
    await world.add({ opts: { deadline: 1 } });
    await world.advance(1000);
  }
  expect(logger.messages("warn")).toEqual(Array(2).fill('worker of queue "mail": checking deadlines failed: NOPERM'));
});

it("limits what a handler writes by sizeLimit and keepLogs", async () => {
  const { world, start } = watchedWorker({ sizeLimit: 20 });
  await world.add({ opts: { keepLogs: 2 } });
  let seen: unknown;
  start(async (job) => {
    for (const line of "aéü") await job.log(line);
    const large = "x".repeat(19);
    seen = await Promise.allSettled([
      job.getLogs(),
      job.updateData(large),
      job.updateProgress(large),
      job.promote(),
      job.result(),
    ]);
  });
  await world.advance(100);
  const tooLarge = { reason: { code: "payload_too_large" } };
  expect(seen).toMatchObject([
    { value: ["é", "ü"] },
    tooLarge,
    tooLarge,
    { value: "not_scheduled" },
    { reason: { code: "unsupported" } },
  ]);
});

describe("health", () => {
  const input: HealthInput = {
    state: "running",
    engine: "ready",
    now: 1000,
    heartbeatMs: 100,
    begunAt: 900,
    lastRequestAt: 990,
    lastReplyAt: 1000,
    isFailing: false,
    lastError: undefined,
    concurrency: 4,
    running: 1,
    stuck: 0,
    longRunning: 0,
    buffered: 0,
    unsettled: 0,
  };

  it.each<[Partial<HealthInput>, object]>([
    [{ now: 1300 }, { reason: undefined, lastRequestAt: 990, lastReplyAt: 1000 }],
    [{ now: 1301 }, { reason: "silent", notConsumingSince: 1000 }],
    [{ now: 1800, pollMs: 600 }, { reason: undefined }],
    [{ now: 1801, pollMs: 600 }, { reason: "silent" }],
    [{ now: 7000 }, { needsRestart: false }],
    [{ now: 7001, pollMs: 600 }, { needsRestart: true }],
    [
      { now: 7001, buffered: 3 },
      { reason: undefined, needsRestart: false },
    ],
    [
      { now: 7001, isFailing: true, running: 4 },
      { reason: "refused", needsRestart: false },
    ],
    [{ lastReplyAt: 0 }, { reason: "starting", notConsumingSince: 900, lastRequestAt: 990, lastReplyAt: undefined }],
    [{ lastReplyAt: 0, now: 1201 }, { reason: "silent" }],
    [
      { stuck: 3, abandoned: 2 },
      { reason: undefined, stuck: 5 },
    ],
    [{ stuck: 5 }, { reason: "stuck", needsRestart: true }],
    [
      { state: "idle", lastRequestAt: 0 },
      { notConsumingSince: undefined, lastRequestAt: undefined },
    ],
    [{ state: "closed" }, { notConsumingSince: undefined }],
  ])("with %j is %j", (change, health) => {
    expect(judgeHealth({ ...input, ...change })).toMatchObject(health);
  });
});

it("reports its load, and the times of its last request and reply", async () => {
  const { world, engine, start } = watchedWorker({ concurrency: 2 });
  engine.latencyMs = 7;
  await world.add();
  const worker = start();
  await world.advance(100);
  const { running, concurrency, lastRequestAt = 0, lastReplyAt = 0 } = worker.health();
  expect([running, concurrency, lastReplyAt - lastRequestAt]).toEqual([1, 2, 14]);
});
