/** What the calls of BullMQ's `Queue` and `Job` return and change: getters, bulk changes, settings and events. */

import type { JobType } from "bullmq";
import { describe, expect, it, vi } from "vitest";
import { Queue as EchoQueue } from "../../../src/index.ts";
import { serverInfo } from "../../../src/integrations/bullmq/index.ts";
import { Session } from "../../../src/integrations/bullmq/session.ts";
import { EchoMQError } from "../../../src/protocol/errors.ts";
import { eventsChannel } from "../../../src/transition/store/keys.ts";
import { failCalls } from "../../support/fail-calls.ts";
import { outcome, take } from "./application.ts";
import { complete, fail, HOUR, NOW, virtualApplication, virtualEngine } from "./virtual-application.ts";

describe.each([
  ["in process", false],
  ["on a server without SORT_RO", true],
])("getters %s", (_title, isServer) => {
  it("list ranges from either end", async () => {
    const { add, app, queue, backend } = await virtualApplication(virtualEngine({ isServer }));
    await add("a b c d");
    const worker = app.worker();
    for (let left = 4; left > 0; left--) await complete(await take(worker));
    await add("e f g h");
    await add("urgent", { priority: 1 });
    const ranges = [
      [0, 0, "a", "d"],
      [1, 2, "bc", "cb"],
      [2, -1, "cd", "ba"],
      [0, -2, "abc", "dcb"],
      [-3, -2, "bc", "cb"],
      [-9, 1, "ab", "dc"],
      [2, 1, "", ""],
      [0, -9, "", ""],
    ] as const;
    const read = async (state: JobType, start: number, end: number, asc: boolean) =>
      (await queue.getRanges([state], start, end, asc)).join("");
    const fourLater = (ids: string) => ids.replace(/./g, (id) => String.fromCharCode(id.charCodeAt(0) + 4));
    for (const [start, end, up, down] of ranges) {
      expect([await read("completed", start, end, true), await read("completed", start, end, false)]).toEqual([
        up,
        down,
      ]);
      expect([await read("wait", start, end, true), await read("wait", start, end, false)]).toEqual(
        [up, down].map(fourLater),
      );
    }
    const unknown = "paused" as JobType;
    expect([await backend.getRanges([unknown]), await backend.getCounts([unknown])]).toEqual([[[]], [0]]);
  });

  it("follow an ID that has passed to another job, or to none", async () => {
    const { add, app, queue, backend } = await virtualApplication(virtualEngine({ isServer }));
    const other = app.otherQueue("main");
    await add("a");
    await other.remove("a");
    expect([await queue.getJob("a"), await queue.getJobState("a")]).toEqual([undefined, "unknown"]);
    await other.add("second", { n: 2 }, { jobId: "a", priority: 1 });
    expect(await queue.getJob("a")).toMatchObject({ name: "second", data: { n: 2 } });
    expect([await queue.getJobState("a"), await backend.isJobInState("wait", "a")]).toEqual(["prioritized", false]);
    await backend.changePriority("a");
    expect(await backend.isJobInState("wait", "a")).toBe(true);
  });

  it("find a job from EchoMQ's own Queue by its generated ID", async () => {
    const { app, engine, queue, listed } = await virtualApplication(virtualEngine({ isServer }));
    const own = app.own(new EchoQueue("main", { connection: engine }));
    const { id } = await own.add("mine", { n: 1 }, { deduplication: { id: "d" } });
    expect([await listed("waiting"), await queue.getDeduplicationJobId("d")]).toEqual([id, id]);
    expect(await queue.getJob(id)).toMatchObject({ id, name: "mine", data: { n: 1 }, timestamp: NOW });
  });
});

it("lists waiting jobs with SORT_RO where a server has it, and does not look up a kept list again", async () => {
  const { add, engine, queue, stored } = await virtualApplication(virtualEngine({ isServer: true }));
  await add("a b c");
  await add("p q", { priority: 1 });
  const command = engine.command.bind(engine);
  const lookups: string[] = [];
  engine.command = async (parts) => {
    if (parts[0] === "HMGET") lookups.push("one job");
    if (parts[0] !== "SORT_RO") return await command(parts);
    const [first = 0, count = 0] = parts.slice(-2).map(Number);
    lookups.push(`${count} from ${first}`);
    const ids = (await stored("ZRANGE", "pending", 0, -1)) as string[];
    const page = (parts.includes("DESC") ? ids.reverse() : ids).slice(first, first + count);
    return (await Promise.all(page.map(async (id) => [id, await stored("HGET", `job:${id}`, "alias")]))).flat();
  };
  const read = async (...range: Parameters<typeof queue.getRanges>) => [
    (await queue.getRanges(...range)).join(" "),
    ...lookups.splice(0),
  ];
  expect(await read(["prioritized"], -1, -1, true)).toEqual(["q", "1 from 4"]);
  expect(await read(["waiting"], 1, 2, false)).toEqual(["b a", "2 from 3"]);
  expect(await read(["waiting"], 0, -1, true)).toEqual(["a b c", "3 from 0"]);
  expect(await read(["waiting"], 0, 0, true)).toEqual(["a"]);
  await add("d");
  expect(await read(["waiting"], 0, -1, true)).toEqual(["a b c d", "one job"]);
});

it("counts the delayed jobs that are due before a time", async () => {
  const { add, queue, backend } = await virtualApplication();
  const [job] = await add("a b", { delay: 1000 });
  await add("ready");
  await job!.changeDelay(500);
  const counts = [500, 501, 1001].map((ms) => backend.getCounts(["delayed", "waiting"], NOW + ms));
  expect(await Promise.all(counts)).toEqual([
    [0, 1],
    [1, 1],
    [2, 1],
  ]);
  await job!.changeDelay(-5);
  expect([await queue.getDelayedCount(NOW), await queue.getDelayedCount(NOW + 1)]).toEqual([0, 1]);
});

it("reports whether and how a job has finished", async () => {
  const { add, app, backend } = await virtualApplication();
  await add("good bad open");
  const worker = app.worker();
  await complete(await take(worker), { é: 1 });
  await fail(await take(worker));
  const ids = ["good", "bad", "open", "none"];
  expect(await Promise.all(ids.map((id) => backend.isFinished(id)))).toEqual([1, 2, 0, -1]);
  expect(await Promise.all(ids.map((id) => backend.isFinished(id, true)))).toEqual([
    [1, '{"é":1}'],
    [2, "no"],
    [0, ""],
    [-1, "Missing key for job bull:main:none. isFinished"],
  ]);
});

it("reads ranges of a log from either end", async () => {
  const { add, queue, backend } = await virtualApplication();
  const [job] = await add("a");
  for (const line of ["1", "2", "3", "4"]) await job!.log(line);
  expect(await queue.getJobLogs("a", 1, 2)).toEqual({ logs: ["2", "3"], count: 4 });
  expect(await queue.getJobLogs("a", 1, 2, false)).toEqual({ logs: ["3", "2"], count: 4 });
  await job!.clearLogs(1);
  await backend.clearLogs("none");
  expect([await queue.getJobLogs("a"), await queue.getJobLogs("none")]).toEqual([
    { logs: ["4"], count: 1 },
    { logs: [], count: 0 },
  ]);
});

it("keeps as many minutes of metrics as the worker asks for", async () => {
  const { add, app, queue, clock } = await virtualApplication();
  await add("a b c d e");
  const worker = app.worker(null, { metrics: { maxDataPoints: 2 } });
  for (const waitMs of [0, 60_000, 0, 60_000, 60_000]) {
    clock.shift(waitMs);
    await complete(await take(worker));
  }
  const meta = { count: 5, prevTS: NOW + 180_000, prevCount: 4 };
  expect(await queue.getMetrics("completed")).toEqual({ meta, data: [1, 2], count: 2 });
});

it("names the call that did not find its job", async () => {
  const { add, backend } = await virtualApplication();
  const [job] = await add("a");
  await job!.remove();
  const calls = [job!.updateProgress(1), job!.changePriority({}), job!.retry(), backend.removeChildDependency("a", "")];
  expect(await Promise.all(calls.map(outcome))).toEqual(
    ["updateProgress", "changePriority", "reprocessJob", "removeChildDependency"].map((command) => [
      `Missing key for job a. ${command}`,
      -1,
    ]),
  );
});

it.each([
  ["completed", { lifo: true }, {}, "a b", { attemptsMade: 1, attemptsStarted: 1 }],
  ["failed", {}, { resetAttemptsMade: true }, "b a", { attemptsMade: 0, attemptsStarted: 1 }],
  ["failed", {}, { resetAttemptsStarted: true }, "b a", { attemptsMade: 1, attemptsStarted: 0 }],
] as const)("retries a %s job with %j and %j", async (state, opts, resets, order, attempts) => {
  const { add, app, backend, listed } = await virtualApplication();
  await add("a", opts);
  await add("b");
  const job = await take(app.worker());
  await (state === "failed" ? fail(job) : complete(job));
  await job.retry(state, resets);
  const cleared = { returnvalue: undefined, failedReason: undefined, processedOn: undefined, finishedOn: undefined };
  expect(await backend.getJobData("a")).toMatchObject({ ...attempts, ...cleared });
  expect(await listed("waiting")).toBe(order);
});

describe("deduplication", () => {
  it("releases a key that has outlasted its job only for that job", async () => {
    const { add, app, queue, backend } = await virtualApplication();
    await add("a", { deduplication: { id: "d", ttl: HOUR }, removeOnComplete: true });
    await complete(await take(app.worker()));
    expect([await backend.removeDeduplicationKey("d", "b"), await queue.getDeduplicationJobId("d")]).toEqual([0, "a"]);
    expect([await backend.removeDeduplicationKey("d", "a"), await queue.getDeduplicationJobId("d")]).toEqual([1, null]);
  });

  it.each([
    [{}, "c"],
    [{ extend: true }, "a"],
    [{ keepLastIfActive: true }, "a"],
  ])("with a lifetime of a second and %j, gives a later job the ID %s", async (rule, expected) => {
    const { add, clock } = await virtualApplication();
    const opts = { deduplication: { id: "d", ttl: 1000, ...rule } };
    for (const id of ["a", "b"]) {
      await add(id, opts);
      clock.shift(600);
    }
    expect(await add("c", opts)).toMatchObject([{ id: expected }]);
  });

  it("releases a key with a lifetime when its job is removed, and hides a job that is held back", async () => {
    const { add, app, queue } = await virtualApplication();
    await add("a", { deduplication: { id: "d", ttl: HOUR } });
    await queue.remove("a");
    expect(await queue.getDeduplicationJobId("d")).toBeNull();
    const opts = { deduplication: { id: "d", keepLastIfActive: true } };
    await add("first", opts);
    await take(app.worker());
    await add("held", opts);
    expect(await queue.getJob("held")).toBeUndefined();
  });
});

describe("a generated ID that another job has", () => {
  it.each([
    [11, "a b"],
    [12, "a"],
  ])("is replaced up to 12 times: after %i collisions the queue has %j", async (collisions, expected) => {
    const { add, queue, stored, listed } = await virtualApplication();
    await add("a");
    const taken = String(await stored("GET", "de:%id:a"));
    const withIds = vi.spyOn(Session.prototype, "withIds");
    for (let left = collisions; left > 0; left--) withIds.mockImplementationOnce((_count, use) => use([taken]));
    const result = await outcome(queue.add("b", {}, { jobId: "b" }).then(({ id }) => id));
    withIds.mockRestore();
    expect(result).toEqual(collisions === 12 ? [expect.stringContaining("12 tries"), "id_collision"] : "b");
    expect(await listed("waiting")).toBe(expected);
  });
});

describe("long job IDs", () => {
  const long = "x".repeat(300);

  it("are returned in full for a duplicate, also after the first hour", async () => {
    const { add, queue, clock } = await virtualApplication();
    const opts = { deduplication: { id: "d" } };
    await add(long, opts);
    clock.shift(HOUR + 1);
    expect([(await add("b", opts))[0]?.id, await queue.getDeduplicationJobId("d")]).toEqual([long, long]);
  });

  it("stay in full in events for an hour after the job was removed", async () => {
    const { add, queue, backend, clock } = await virtualApplication();
    await add(long);
    clock.shift(2 * HOUR);
    await queue.remove(long);
    const lastId = async () => (await backend.readEvents("0", 1))?.[0]?.[1].at(-1)?.[1][3];
    clock.shift(HOUR);
    expect(await lastId()).toBe(long);
    clock.shift(1);
    expect(await lastId()).toMatch(/^x{32}~sha256-/);
  });
});

describe("bulk changes", () => {
  it("retry and clean the jobs that finished up to a time, in order", async () => {
    const { add, app, queue, backend, clock, listed } = await virtualApplication();
    await add("a b c d e f");
    const worker = app.worker();
    for (let left = 6; left > 0; left--) {
      await complete(await take(worker));
      clock.shift(1);
    }
    await queue.retryJobs({ state: "completed", timestamp: NOW + 1 });
    expect(await backend.cleanJobsByState("completed", NOW + 4, 1)).toEqual(["c"]);
    expect(await backend.cleanJobsByState("completed", NOW + 4)).toEqual(["d", "e"]);
    expect([await listed("waiting"), await listed("completed")]).toEqual(["a b", "f"]);
  });

  it("clean old waiting jobs behind pages of newer ones, up to the limit", async () => {
    const { add, backend, listed } = await virtualApplication();
    const newer = "a b c d e f g h i";
    await add(newer, { timestamp: NOW + 1 });
    await add("x y z");
    expect(await backend.cleanJobsByState("wait", NOW, 2)).toEqual(["x", "y"]);
    expect(await listed("waiting")).toBe(`${newer} z`);
  });

  it("clean an active job by its start time, and only without a lock", async () => {
    const { add, app, backend, clock, listed } = await virtualApplication();
    await add("locked lost late");
    const worker = app.worker();
    await take(worker);
    await (await take(worker)).extendLock("token", 1);
    clock.shift(10);
    await (await take(worker)).extendLock("token", 1);
    clock.shift(10);
    expect(await backend.cleanJobsByState("active", NOW + 9)).toEqual(["lost"]);
    expect(await listed("active")).toBe("late locked");
  });

  it("drain delayed jobs on request, and never the next runs of schedulers", async () => {
    const { add, queue } = await virtualApplication();
    for (const id of "abcdefghi") await queue.upsertJobScheduler(id, { every: HOUR });
    await add("plain");
    await add("urgent", { priority: 1 });
    await add("later", { delay: HOUR });
    await queue.drain();
    expect(await queue.getJobCounts()).toMatchObject({ waiting: 9, prioritized: 0, delayed: 1 });
    await queue.drain(true);
    expect(await queue.getJobCounts()).toMatchObject({ waiting: 9, delayed: 0 });
  });

  it("promote more delayed jobs than one page", async () => {
    const { add, queue, listed } = await virtualApplication();
    await add("a b c d e f g h i j", { delay: HOUR });
    await queue.promoteJobs();
    expect(await listed("waiting")).toBe("a b c d e f g h i j");
  });

  it("obliterate only a paused queue, and one with active jobs only by force", async () => {
    const { add, app, queue, backend, engine } = await virtualApplication();
    await add("a b");
    await take(app.worker());
    const unpaused = await outcome(backend.obliterate({ force: false, count: 1 }));
    expect(unpaused).toEqual(["Cannot obliterate non-paused queue", "not_paused"]);
    expect(await outcome(queue.obliterate())).toEqual(["Cannot obliterate queue with active jobs", "jobs_active"]);
    await queue.obliterate({ force: true });
    expect(await engine.command(["KEYS", "emq:{main}:job:*"])).toEqual([]);
  });

  it("remove the jobs that are in no state, up to the limit", async () => {
    const { add, queue, stored, listed } = await virtualApplication();
    await add("a b c kept");
    for (const id of "abc") await stored("ZREM", "pending", String(await stored("GET", `de:%id:${id}`)));
    await queue.addJobLog("kept", "line");
    expect([await queue.removeOrphanedJobs(10, 1), await queue.removeOrphanedJobs()]).toEqual([1, 2]);
    expect([await queue.getJob("a"), await listed("waiting")]).toEqual([undefined, "kept"]);
  });
});

describe("settings", () => {
  it.each([
    ["concurrency", 0, null],
    ["concurrency", 1.5, "1"],
    ["max", 2 ** 20, "1048576"],
    ["max", 2 ** 20 + 1, null],
    ["duration", 2 ** 31, "2147483648"],
    ["duration", 2 ** 31 + 1, null],
  ])("%s of %d is stored as %j", async (name, value, expected) => {
    const { backend } = await virtualApplication();
    const result = await outcome(backend.setQueueMeta({ [name]: value }));
    expect(result).toEqual(expected === null ? [expect.stringContaining(name), "invalid_option"] : 1);
    expect(await backend.getQueueMetaField(name)).toBe(expected);
  });

  it("report a queue as maxed only at its concurrency", async () => {
    const { add, app, queue } = await virtualApplication();
    await add("a");
    await take(app.worker());
    const seen = [await queue.isMaxed()];
    for (const limit of [2, 1]) seen.push(await queue.setGlobalConcurrency(limit).then(() => queue.isMaxed()));
    expect(seen).toEqual([false, false, true]);
  });

  it("report the rest of a rate window only once it is full", async () => {
    const { add, app, queue, clock } = await virtualApplication();
    expect([await queue.getRateLimitTtl(), await queue.getRateLimitTtl(1)]).toEqual([-2, 0]);
    await add("a b");
    const worker = app.worker(null, { limiter: { max: 5, duration: 1000 } });
    await Promise.all([take(worker), take(worker)]);
    clock.shift(300);
    expect(await Promise.all([undefined, 2, 3].map((max) => queue.getRateLimitTtl(max)))).toEqual([700, 700, 0]);
    await queue.setGlobalRateLimit(3, 1000);
    expect([await queue.getRateLimitTtl(), await queue.getRateLimitTtl(2)]).toEqual([0, 700]);
  });

  it.each(["removeGlobalRateLimit", "removeRateLimitKey"] as const)("%s lets the next job start", async (method) => {
    const { add, queue, backend } = await virtualApplication();
    await add("a b");
    await queue.setGlobalRateLimit(1, HOUR);
    const next = async () => (await backend.moveToActive("token"))[1] as unknown;
    expect([await next(), await next()]).toEqual(["a", 0]);
    await queue[method]();
    expect(await next()).toBe("b");
  });
});

describe("events", () => {
  it.each([
    [{ event: "added", state: "scheduled", name: "n" }, ["added jobId a name n"]],
    [{ event: "added", state: "pending", name: "n" }, ["added jobId a name n", "waiting jobId a"]],
    [{ event: "active" }, ["active jobId a prev waiting"]],
    [{ event: "scheduled", dueAt: "7" }, ["delayed jobId a delay 7"]],
    [{ event: "completed", result: "text" }, ['completed jobId a returnvalue "text" prev active']],
    [{ event: "completed" }, ["completed jobId a returnvalue null prev active"]],
    [{ event: "dead", error: "no" }, ["failed jobId a failedReason no prev active"]],
    [{ event: "progress", progress: '{"é":1}' }, ['progress jobId a data {"é":1}']],
    [{ event: "removed", state: "scheduled" }, ["removed jobId a prev delayed"]],
    [{ event: "stalled", alias: undefined }, ["stalled jobId JOB0NgWEfAEJfs"]],
    [{ event: "drained", alias: undefined, job: undefined }, ["drained"]],
    [{ event: "failed" }, []],
    [{ event: "active", logged: "1" }, []],
  ])("from EchoMQ's own clients: %j arrives as %j", async (message, expected) => {
    const { backend, engine, clock } = await virtualApplication();
    await backend.setName("reader");
    await backend.waitUntilReady();
    const reading = backend.readEvents("$", 1);
    const text = JSON.stringify({ job: "JOB0NgWEfAEJfs", alias: "%id:a", ...message });
    await engine.command(["PUBLISH", eventsChannel("emq:{main}:"), Buffer.from(text).toString("latin1")]);
    await clock.advance(1);
    expect((await reading)?.[0]?.[1].map(([, fields]) => fields.slice(1).join(" ")) ?? []).toEqual(expected);
  });

  it("start after the last one for $, and are awaited without a limit for a timeout of 0", async () => {
    const { add, backend, clock } = await virtualApplication();
    await add("before");
    const reading = backend.readEvents("$", 0);
    await clock.advance(1000);
    await add("after");
    const entries = [
      [expect.any(String), ["event", "added", "jobId", "after", "name", "after"]],
      [expect.any(String), ["event", "waiting", "jobId", "after"]],
    ];
    expect(await reading).toEqual([["bull:main:events", entries]]);
    expect(await backend.readEvents("$", 0)).toEqual([["bull:main:events", entries]]);
  });

  it("stop when the reader closes, which also takes it off the list", async () => {
    const { app, queue, backend, clock } = await virtualApplication();
    const observer = app.otherQueue("main");
    await backend.setName(backend.clientName(":qe"));
    const reading = backend.readEvents("$", 0);
    await clock.advance(20_000);
    expect(await observer.getQueueEvents()).toHaveLength(1);
    await queue.close();
    expect([await reading, await observer.getQueueEvents()]).toEqual([null, []]);
    await expect(backend.readEvents("$", 0)).rejects.toThrow("Connection is closed.");
  });

  it("are trimmed across pages, down to none", async () => {
    const { queue, backend } = await virtualApplication();
    await Promise.all(Array.from({ length: 201 }, () => backend.publishEvent({ event: "mine" }, 1000)));
    const deleted = [];
    for (const keep of [201, 200, 2, 0, 0]) deleted.push(await queue.trimEvents(keep));
    expect(deleted).toEqual([0, 1, 198, 2, 0]);
  });
});

it("serverInfo returns a server's INFO, null in process, and rejects another backend", async () => {
  expect(await serverInfo((await virtualApplication()).queue)).toBeNull();
  await expect(serverInfo({ getBackend: () => ({}) })).rejects.toMatchObject({ code: "invalid_option" });
  const { queue, engine } = await virtualApplication(virtualEngine({ isServer: true }));
  const command = engine.command.bind(engine);
  engine.command = (parts) => (parts[0] === "INFO" ? Promise.resolve("# Server") : command(parts));
  expect(await serverInfo(queue)).toBe("# Server");
});

describe("beside BullMQ's own keys", () => {
  /** `keys` has one command on each line. */
  async function open(keys: string) {
    const world = virtualEngine({ isServer: true });
    for (const line of keys.split("\n").filter(Boolean))
      await world.engine.command(line.split(" ").map((word) => word.replace("_", " ")));
    const opened = await virtualApplication(world);
    await opened.queue.waitUntilReady();
    await world.clock.settle();
    return opened;
  }

  const COUNTER = "SET bull:main:id 5\n";
  const WAITING = `${COUNTER}LPUSH bull:main:wait 5\n`;
  const MARKER = "HSET emq:{main}:meta migration done serial 4\n";
  const record = (usage: string) => `SET {emq}:migrated:main ${usage}\n`;

  it.each([
    ["none", "", 1],
    ["only settings", "HSET bull:main:meta paused 1", 1_000_000_001],
    ["a counter", COUNTER, 1_000_000_006],
    ["a counter of the wrong type", "LPUSH bull:main:id x", 1_000_000_001],
    ["a counter below one that was skipped", `${COUNTER}HSET emq:{main}:meta serial 500000005`, 500_000_006],
    ["a counter that is catching up", `${COUNTER}HSET emq:{main}:meta serial 500000004`, 1_000_000_006],
    ["a migration without a record", COUNTER + MARKER, 5],
    ["the counter of the migration", COUNTER + MARKER + record("5_0"), 5],
    ["a counter that has advanced since the migration", COUNTER + MARKER + record("4_0"), 1_000_000_006],
    ["a migrated queue that was obliterated", COUNTER + record("5_0"), 1],
  ])("generated IDs stay clear of them with %s", async (_title, keys, first) => {
    const { queue } = await open(keys);
    const jobs = await Promise.all([queue.add("a", {}), queue.add("b", {})]);
    expect(jobs.map(({ id }) => Number(id))).toEqual([first, first + 1]);
  });

  it("an add fails if the counter cannot be read in time, and the next one reads it again", async () => {
    const { queue, engine } = await open(COUNTER);
    failCalls(engine, "command", { error: new EchoMQError("timeout", "silent"), times: 1 });
    await expect(queue.add("a", {})).rejects.toMatchObject({ code: "timeout" });
    expect((await queue.add("a", {})).id).toBe("1000000006");
  });

  it.each([
    ["finished jobs", COUNTER, undefined],
    ["jobs without a counter", "LPUSH bull:main:wait 5", undefined],
    ["a waiting job", WAITING, "unfinished jobs: 1, schedulers: 0"],
    [
      "a delayed job and its scheduler",
      `${COUNTER}ZADD bull:main:delayed 1 5\nZADD bull:main:repeat 1 s`,
      "1, schedulers: 1",
    ],
    ["migrated jobs", WAITING + record("5_1"), undefined],
    ["migrated jobs without a record", WAITING + MARKER, undefined],
    ["a job that was added after the migration", WAITING + record("4_1"), "used after this queue was migrated"],
    ["a job that finished after the migration", WAITING + record("5_2"), "used after this queue was migrated"],
  ])("opening a queue with %s logs the matching warning once", async (_title, keys, text) => {
    const { logger } = await open(keys);
    const warning = { message: expect.stringContaining(text ?? ""), fields: { queue: "bull:main" } };
    const lines = logger.lines.filter(({ fields }) => fields["code"] === "bullmq_keys_in_use");
    expect(lines).toMatchObject(text === undefined ? [] : [warning]);
  });

  it.each([
    ["no such job", false, "", 1],
    ["an unfinished job", true, "HSET bull:main:a timestamp 1", 0],
    ["a finished job", true, "HSET bull:main:a timestamp 1 finishedOn 2", 1],
    ["a finished job", false, "HSET bull:main:a timestamp 1 finishedOn 2", 0],
    ["a migrated job", false, `${MARKER}HSET bull:main:a timestamp 1`, 1],
    ["a key of the wrong type", false, "SET bull:main:a 1", 1],
  ])("remove() reports whether all is gone if BullMQ has %s (own job: %s)", async (_title, hasOwn, keys, expected) => {
    const { add, queue, logger } = await open(keys);
    if (hasOwn) await add("a");
    expect([await queue.remove("a"), await queue.count()]).toEqual([expected, 0]);
    const lines = logger.lines.filter(({ fields }) => fields["code"] === "bullmq_job_not_removed");
    expect(lines).toMatchObject(expected === 0 ? [{ fields: { jobId: "a" } }] : []);
  });
});
