/** What a BullMQ worker's calls return and change: fetching, finishing, locks, stalled checks and outages. */

import type { Job, JobsOptions, WorkerOptions } from "bullmq";
import { describe, expect, it } from "vitest";
import { Queue as EchoQueue } from "../../../src/index.ts";
import { EchoMQError } from "../../../src/protocol/errors.ts";
import { failCalls } from "../../support/fail-calls.ts";
import { outcome, take } from "./application.ts";
import { backendOf, complete, fail, HOUR, NOW, virtualApplication, virtualEngine } from "./virtual-application.ts";

async function setup(options: Partial<WorkerOptions> = {}, engine = virtualEngine()) {
  const world = await virtualApplication(engine);
  const worker = world.app.worker(null, options);
  await worker.waitUntilReady();
  return { ...world, worker, calls: backendOf(worker) };
}

const fetched = (id: string): unknown[] => [expect.objectContaining({ id }), id, 0, 0];

describe("retention", () => {
  async function finishThree(
    options: Partial<WorkerOptions>,
    opts: JobsOptions,
    finish: (job: Job) => Promise<unknown>,
  ) {
    const { add, worker, clock, listed } = await setup(options);
    await add("a b c", opts);
    for (let left = 3; left > 0; left--) {
      await finish(await take(worker));
      clock.shift(1000);
    }
    return listed;
  }

  it.each([
    [0, ""],
    [-1, "a b c"],
    [{ count: 1 }, "c"],
    [{ age: 2 }, "b c"],
    [{ age: 3 }, "a b c"],
    [{ age: 3, count: 2 }, "b c"],
    [false, "a b c"],
  ])("%j on a job overrides the worker's, and keeps %j of three jobs a second apart", async (rule, kept) => {
    const listed = await finishThree({ removeOnComplete: { count: 0 } }, { removeOnComplete: rule }, complete);
    expect(await listed("completed")).toBe(kept);
  });

  it.each([
    ["completed", {}, "c"],
    ["failed", {}, "b c"],
    ["failed", { removeOnFail: true }, ""],
  ] as const)("of %s jobs with %j follows the worker's rule unless they have one", async (state, opts, kept) => {
    const options = { removeOnComplete: { count: 1 }, removeOnFail: { count: 2 } };
    expect(await (await finishThree(options, opts, state === "failed" ? fail : complete))(state)).toBe(kept);
  });

  it("deletes at most `limit` old jobs for each that finishes", async () => {
    const { add, worker, clock, listed } = await setup();
    await add("a b c d", { removeOnComplete: { age: 1, limit: 2 } });
    for (const waitMs of [0, 0, 0, HOUR]) {
      clock.shift(waitMs);
      await complete(await take(worker));
    }
    expect(await listed("completed")).toBe("c d");
  });

  it("follows each job's own rule when they finish together", async () => {
    const { add, worker, listed } = await setup();
    for (const id of ["a", "b", "c", "d"]) await add(id, { removeOnComplete: id === "a" || id === "d" });
    const jobs = await Promise.all([1, 2, 3, 4].map(() => take(worker)));
    await Promise.all(jobs.map((job) => complete(job)));
    expect(await listed("completed")).toBe("b c");
  });
});

describe("fetching", () => {
  it("returns the next job with a finish, then the next due time, then nothing", async () => {
    const { add, worker, calls, queue } = await setup({ name: "w" });
    await add("a b c");
    await add("later", { delay: HOUR });
    const [next] = (await (await take(worker)).moveToCompleted(1, "token", true)) as unknown[];
    expect(next).toMatchObject({ id: "b", processedOn: NOW, processedBy: "w", attemptsStarted: 1, attemptsMade: 0 });
    const finish = async (id: string) => await (await queue.getJob(id))!.moveToCompleted(1, "token", true);
    expect(await calls.moveToActive("token")).toEqual(fetched("c"));
    expect(await finish("b")).toEqual([null, 0, 0, NOW + HOUR]);
    await queue.remove("later");
    expect(await finish("c")).toEqual([]);
  });

  it("reports the rest of a rate limit instead of the next due time", async () => {
    const { add, calls, clock } = await setup({ limiter: { max: 1, duration: 1000 } });
    await add("a b");
    await add("later", { delay: HOUR });
    expect(await calls.moveToActive("token")).toEqual(fetched("a"));
    clock.shift(400);
    expect(await calls.moveToActive("token")).toEqual([null, 0, 600, 0]);
  });

  it("gives each call of a batch its own result, and no job to a finish that fails", async () => {
    const { add, worker, calls, listed } = await setup();
    await add("a b c d e f");
    const [a, b, c] = [await take(worker), await take(worker), await take(worker)];
    const results = await Promise.all([
      outcome(calls.moveToCompleted(a, 1, false, "wrong", true)),
      calls.moveToActive("other"),
      calls.moveToCompleted(b, 1, false, "token", false),
      calls.moveToFailed(c, "no", false, "token", true),
    ]);
    expect(results).toEqual([
      ["Lock mismatch for job a. Cmd moveToFinished from active", -6],
      fetched("d"),
      { result: [], finishedOn: NOW },
      { result: fetched("e"), finishedOn: NOW },
    ]);
    expect(await calls.extendLocks(["a", "d", "e", "f"], ["token", "other", "other", "token"], 1)).toEqual(["e", "f"]);
    expect(await listed("waiting")).toBe("f");
  });

  it("serves more calls in one tick than fit in one command", async () => {
    const { add, calls } = await setup();
    await add("a");
    const results = await Promise.all(Array.from({ length: 401 }, () => calls.moveToActive("token")));
    expect(results.filter(([job]) => job !== null)).toEqual([fetched("a")]);
  });

  it("rejects every call of a batch that the server refuses", async () => {
    const { calls, engine } = await setup();
    failCalls(engine, "act", { error: new EchoMQError("permission", "NOPERM"), times: 1 });
    const results = await Promise.all(["a", "b"].map((token) => outcome(calls.moveToActive(token))));
    expect(results).toEqual([
      ["NOPERM", "permission"],
      ["NOPERM", "permission"],
    ]);
  });

  it("stops while an operator has paused the worker", async () => {
    const { add, app, engine, worker, calls, clock } = await setup({ concurrency: 7 });
    const operator = app.own(new EchoQueue("main", { connection: engine }));
    await add("a b");
    const job = await take(worker);
    const workers = await operator.workers();
    expect(workers).toMatchObject([{ concurrency: 7 }]);
    await operator.pauseWorker(workers[0]!.id);
    await clock.advance(5000);
    expect(await calls.moveToActive("token")).toEqual([null, 0, 0, 0]);
    expect(await job.moveToCompleted(1, "token", true)).toEqual([]);
    await operator.resumeWorker(workers[0]!.id);
    await clock.advance(5000);
    expect(await calls.moveToActive("token")).toEqual(fetched("b"));
  });
});

describe("putting a job back", () => {
  it.each([
    [{ skipAttempt: true }, { attemptsMade: 0, failedReason: undefined, stacktrace: undefined }],
    [
      { fieldsToUpdate: { failedReason: "é", stacktrace: "[]" } },
      { attemptsMade: 1, failedReason: "é", stacktrace: "[]" },
    ],
  ])("delays it with %j", async (opts, expected) => {
    const { add, worker, calls, listed } = await setup();
    await add("a b");
    await take(worker);
    expect(await calls.moveToDelayed("a", NOW + 100, 50, "token", opts)).toEqual([]);
    expect(await calls.getJobData("a")).toMatchObject({ delay: 50, attemptsStarted: 1, ...expected });
    expect(await listed("waiting")).toBe("b");
    expect(await calls.moveToActive("token")).toEqual(fetched("b"));
    expect(await calls.moveToActive("token")).toEqual([null, 0, 0, NOW + 150]);
  });

  it("fetches the next job with a delay, or else wakes the worker to ask for the due time", async () => {
    const { add, worker, calls } = await setup();
    await add("a b");
    await take(worker);
    expect(await calls.moveToDelayed("a", NOW, 50, "token", { fetchNext: true })).toEqual(fetched("b"));
    expect(await calls.moveToDelayed("b", NOW, 50, "token", { fetchNext: true })).toEqual([]);
    expect(await calls.waitForJob(5)).toEqual({ member: "0", score: 0 });
  });

  it.each([
    [true, "a b due"],
    [false, "b due a"],
  ])("retries it with lifo %s, after promoting the jobs that are due", async (lifo, order) => {
    const { add, worker, clock, listed } = await setup();
    await add("a", { attempts: 2, lifo });
    await add("b");
    await add("due", { delay: 10 });
    const job = await take(worker);
    clock.shift(10);
    await fail(job);
    expect(await listed("waiting")).toBe(order);
  });

  it("requeues a rate-limited job first, without an attempt, and returns the rest of the limit", async () => {
    const { add, worker, calls, queue, listed } = await setup();
    await add("a b");
    const job = await take(worker);
    await queue.rateLimit(499.5);
    expect(await outcome(job.moveToWait("wrong"))).toEqual([expect.stringContaining("moveJobFromActiveToWait"), -6]);
    expect(await job.moveToWait("token")).toBe(500);
    expect([await listed("waiting"), (await queue.getJob("a"))?.attemptsMade]).toEqual(["a b", 0]);
    await queue.removeRateLimitKey();
    expect(await calls.moveJobFromActiveToWait("a")).toBe(0);
  });

  it("names the call that had the wrong token, and leaves the job active", async () => {
    const { add, worker, calls, listed } = await setup();
    await add("a");
    await take(worker);
    expect([
      await outcome(calls.retryJob("a", false, "wrong")),
      await outcome(calls.moveToDelayed("a", NOW, 1, "wrong")),
    ]).toEqual([
      ["Lock mismatch for job a. Cmd retryJob from active", -6],
      ["Lock mismatch for job a. Cmd moveToDelayed from active", -6],
    ]);
    expect(await listed("active")).toBe("a");
  });
});

describe("a stalled check", () => {
  it("requeues jobs at the front and in order once their locks have expired", async () => {
    const { add, worker, calls, clock, listed } = await setup({ lockDuration: 1000 });
    await add("a b renewed waits");
    for (let left = 3; left > 0; left--) await take(worker);
    clock.shift(999);
    expect(await calls.extendLocks(["renewed"], ["token"], 1000)).toEqual([]);
    expect(await calls.moveStalledJobsToWait()).toEqual([]);
    clock.shift(1);
    expect(await calls.moveStalledJobsToWait()).toEqual(["a", "b"]);
    expect([await listed("waiting"), await listed("active")]).toEqual(["a b waits", "renewed"]);
  });

  it("requeues a job once when two workers check together", async () => {
    const { add, worker, calls, backend, clock } = await setup();
    await add("a");
    await take(worker);
    clock.shift(30_000);
    expect((await Promise.all([calls.moveStalledJobsToWait(), backend.moveStalledJobsToWait()])).flat()).toEqual(["a"]);
    expect(await calls.getJobData("a")).toMatchObject({ stalledCounter: 1, attemptsMade: 0 });
  });

  it.each([
    ["a job", "job stalled more than allowable limit"],
    ["the run of a scheduler", undefined],
    ["the run of a removed scheduler", "job stalled more than allowable limit"],
  ])("gives %s that stalls twice the deferred failure %j", async (kind, expected) => {
    const { add, queue, calls, clock } = await setup();
    if (kind === "a job") await add("a");
    else await queue.upsertJobScheduler("s", { every: HOUR });
    if (kind.includes("removed")) await queue.removeJobScheduler("s");
    const failures = [];
    for (let left = 2; left > 0; left--) {
      await calls.moveToActive("token");
      clock.shift(30_000);
      const [id] = await calls.moveStalledJobsToWait();
      failures.push((await calls.getJobData(id!))?.deferredFailure);
    }
    expect(failures).toEqual([undefined, expected]);
  });

  it.each([
    [1000, 1000],
    [HOUR, 30_000],
  ])("with locks of %i ms, leaves %i ms for renewals after a lost connection", async (lockDuration, graceMs) => {
    const { add, worker, calls, clock, engine } = await setup({ lockDuration });
    await add("a");
    await take(worker);
    clock.shift(lockDuration);
    failCalls(engine, "command", { error: new EchoMQError("disconnected", "cut"), times: 1 });
    await calls.getCounts(["active"]);
    clock.shift(graceMs - 1);
    expect(await calls.moveStalledJobsToWait()).toEqual([]);
    clock.shift(1);
    expect(await calls.moveStalledJobsToWait()).toEqual(["a"]);
  });
});

describe("after a lost reply", () => {
  /** `meanwhile` runs after the next `CYCLE` has taken effect, and before its caller learns of the cut. */
  function loseReply({ engine }: ReturnType<typeof virtualEngine>, meanwhile?: () => Promise<unknown>): void {
    const act = engine.act.bind(engine);
    engine.act = async (command, keys, args) => {
      const reply = await act(command, keys, args);
      if (command !== "CYCLE") return reply;
      engine.act = act;
      await meanwhile?.();
      throw new EchoMQError("disconnected", "cut");
    };
  }

  it("claims the same jobs again in order, and leaves all other active jobs alone", async () => {
    const world = await setup();
    const { add, worker, calls, backend, clock, listed } = world;
    await add("earlier held foreign a b c");
    await backend.moveToActive("token");
    clock.shift(1);
    await take(worker);
    await backend.moveToActive("foreign");
    loseReply(world);
    const claims = await Promise.all(["token", "second"].map((token) => calls.moveToActive(token)));
    expect(claims).toEqual([fetched("a"), fetched("b")]);
    expect(await listed("waiting")).toBe("c");
    expect(await calls.getJobData("a")).toMatchObject({ attemptsMade: 0, stalledCounter: 0 });
  });

  it("reports success for a job that its finish has removed, but not for one that it never owned", async () => {
    const world = await setup();
    const { add, worker, calls } = world;
    await add("a b");
    const [a, b] = [await take(worker), await take(worker)];
    loseReply(world);
    const finishes = [calls.moveToCompleted(a, 1, true, "token", false), calls.moveToCompleted(b, 1, true, "x", false)];
    expect(await Promise.all(finishes.map(outcome))).toEqual([
      { result: [], finishedOn: NOW },
      [expect.stringContaining("Lock mismatch"), -6],
    ]);
  });

  it("does not report success for a job that another worker has failed", async () => {
    const world = await setup();
    const { add, worker, calls, backend } = world;
    await add("a");
    const job = await take(worker);
    loseReply(world, () => backend.moveToFailed(job, "no", false, "token", false));
    expect(await outcome(calls.moveToCompleted(job, 1, false, "expired", false))).toEqual([expect.any(String), -2]);
  });
});

describe("an idle worker", () => {
  it("waits until its timeout, and then leaves the next wake-up to another worker", async () => {
    const { add, app, calls, clock } = await setup();
    const results: unknown[] = [];
    void calls.waitForJob(2).then((result) => results.push(result));
    await clock.advance(1999);
    expect(results).toEqual([]);
    await clock.advance(1);
    expect(results).toEqual([null]);
    const waiting = backendOf(app.worker()).waitForJob(5);
    await add("a");
    expect(await waiting).toEqual({ member: "0", score: 0 });
  });

  it("does not fetch while it is interrupted, wakes another worker, and continues afterwards", async () => {
    const { app, calls } = await setup();
    const [waiting, other] = [calls.waitForJob(5), backendOf(app.worker()).waitForJob(5)];
    await calls.disconnectBlocking();
    const never = { member: "0", score: Number.POSITIVE_INFINITY };
    expect([await waiting, await calls.waitForJob(5), await other]).toEqual([never, never, { member: "0", score: 0 }]);
    await calls.reconnectBlocking();
    expect(await calls.waitForJob(5)).toEqual({ member: "0", score: 0 });
  });

  it("is listed until it closes, or has been silent for 15 seconds", async () => {
    const { app, queue, worker, clock } = await setup({ name: "a b/c" });
    await app.worker().waitUntilReady();
    const names = async () => (await queue.getWorkers()).map((client) => client["rawname"]).sort();
    expect(await names()).toEqual(["bull:bWFpbg==", "bull:bWFpbg==:w:a_b/c"]);
    await worker.close();
    clock.shift(15_000);
    expect(await names()).toEqual(["bull:bWFpbg=="]);
    clock.shift(1);
    expect(await names()).toEqual([]);
  });
});

describe("during an outage", () => {
  it("a worker reports it, holds its calls, and sends them once the server is back", async () => {
    const { add, queue, worker, calls, clock, setState, listed } = await setup({}, virtualEngine({ isServer: true }));
    const events: unknown[] = [];
    calls.on("ready", () => events.push("ready"));
    worker.on("error", (error) => events.push(error.message));
    queue.on("error", () => undefined);
    await add("a");
    setState("down");
    const fetching = calls.moveToActive("token");
    await clock.advance(10_000);
    expect([events, await listed("waiting")]).toEqual([["Connection is closed."], "a"]);
    setState("ready");
    expect([await fetching, events]).toEqual([fetched("a"), ["Connection is closed.", "ready"]]);
  });

  it.each([
    ["no job", 0],
    ["a job", 5000],
    ["a finished job", 5000],
  ])("a closing worker with %s waits %i ms for the server", async (has, waitMs) => {
    const { add, app, worker, calls, clock, setState } = await setup({}, virtualEngine({ isServer: true }));
    for (const emitter of [worker, app.queue]) emitter.addListener("error", () => undefined);
    await add("a");
    const job = has === "no job" ? undefined : await take(worker);
    setState("down");
    const call = has === "a finished job" ? calls.moveToCompleted(job!, 1, false, "token", false) : calls.isMaxed();
    const ended = outcome(call).then((result) => [result, clock.now() - NOW]);
    await clock.settle();
    await calls.disconnectBlocking();
    await clock.advance(5000);
    expect(await ended).toEqual([["Connection is closed.", "closed"], waitMs]);
  });

  it("a job fails for the outage only if its worker has not given up on a call while closing", async () => {
    const { add, worker, calls, engine, listed } = await setup();
    await add("before after other");
    const jobs = [await take(worker), await take(worker), await take(worker)];
    const failWith = (at: number, reason: string) => calls.moveToFailed(jobs[at]!, reason, false, "token", false);
    await calls.disconnectBlocking();
    await failWith(0, "Connection is closed.");
    failCalls(engine, "command", { error: new EchoMQError("timeout", "silent"), times: 1 });
    expect(await outcome(calls.getCounts(["active"]))).toEqual(["Connection is closed.", "timeout"]);
    await expect(failWith(1, "Connection is closed.")).rejects.toThrow("Connection is closed.");
    await failWith(2, "its own error");
    expect([await listed("failed"), await listed("active")]).toEqual(["before other", "after"]);
  });
});
