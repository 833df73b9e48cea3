/** What the overview makes of the queues' samples, and when the sampler and the caches read again. */

import { describe, expect, it, onTestFinished, vi } from "vitest";
import { EchoMQError } from "../../../../src/index.ts";
import { overview, summaryOf } from "../../../../src/integrations/dashboard/api/overview.ts";
import { OutlineCache } from "../../../../src/integrations/dashboard/outline-cache.ts";
import { QueueDirectory } from "../../../../src/integrations/dashboard/queue-directory.ts";
import { ReadCache } from "../../../../src/integrations/dashboard/read-cache.ts";
import { type QueueSample, Sampler } from "../../../../src/integrations/dashboard/sampler.ts";
import { VIRTUAL_EPOCH_MS, VirtualClock } from "../../../../src/integrations/testing/index.ts";
import { stepWorld } from "../../../support/worlds/test-world.ts";
import { failing } from "../../features/steps/step-functions.ts";

const MINUTE_MS = 60_000;
const NOW = 100 * MINUTE_MS;

/** A healthy, idle queue with one worker, except for these facts. */
function sampleOf(name: string, { counts, trouble, problems = [], ...rest }: Record<string, unknown> = {}) {
  return {
    name,
    isPaused: false,
    workers: [{}],
    minutes: [],
    blocked: { mismatch: 0, failing: 0, stopped: 0 },
    counts: { pending: 0, active: 0, scheduled: 0, awaiting_children: 0, completed: 0, dead: 0, ...(counts as object) },
    trouble: { retryingCount: 0, dueCount: 0, ...(trouble as object) },
    health: { problems },
    ...rest,
  } as unknown as QueueSample;
}

const ago = (minutes: number, counts: object) => ({
  atMs: NOW - minutes * MINUTE_MS,
  completed: 0,
  failed: 0,
  cancelled: 0,
  failedCleanUps: 0,
  ...counts,
});
const using = (usedBytes: number) => ({ memory: { usedBytes, maxBytes: 100 } });
const dying = (minutes: number, counts: object) => ({ counts: { dead: 1 }, minutes: [ago(minutes, counts)] });

it.each<[boolean, Record<string, unknown>]>([
  [false, { workers: [] }],
  [true, { workers: [{ isSilent: true }, { isPaused: true }], counts: { pending: 1 } }],
  [false, { workers: [{ isSilent: true }, {}], counts: { pending: 1 } }],
  [false, { workers: [], isPaused: true, counts: { pending: 101 } }],
])("lacksWorkers is %s for a queue with %j", (lacksWorkers, facts) => {
  expect(summaryOf(sampleOf("q", facts), NOW).lacksWorkers).toBe(lacksWorkers);
});

it.each<[string, Record<string, unknown>]>([
  ["none", { workers: [], counts: { pending: 1 } }],
  ["none", dying(1, { failed: 1 })],
  ["paused", { ...dying(1, { failed: 1 }), isPaused: true }],
  ["backlog", { counts: { pending: 101 }, trouble: { retryingCount: 4 } }],
  ["retrying", { counts: { pending: 101 }, trouble: { retryingCount: 6 } }],
  ["rate-limited", { counts: { pending: 101 }, trouble: { isRateLimited: true } }],
  ["paused", { isPaused: true, counts: { pending: 101 } }],
  ["none", { counts: { pending: 100 } }],
  ["none", { counts: { pending: 201 }, minutes: [ago(14, { completed: 200, failed: 1 })] }],
  ["backlog", { counts: { pending: 201 }, minutes: [ago(15, { completed: 200, failed: 1 })] }],
  ["backlog", { counts: { pending: 201 }, minutes: [ago(1, { completed: 200, failed: 1, cancelled: 1 })] }],
  ["none", using(79)],
  ["low-memory", using(97)],
  ["server-full", using(98)],
])("the condition, which leaves out what problems cover, is %s for %j", (condition, facts) => {
  expect(summaryOf(sampleOf("q", facts), NOW).condition).toBe(condition);
});

describe("the overview", () => {
  function read(samples: QueueSample[], input = {}, state = {}) {
    const sampler = {
      refresh: async () => {},
      samples: new Map(samples.map((sample) => [sample.name, sample])),
      errors: new Map(),
      live: [],
      now: NOW,
      queueCount: samples.length,
      ...state,
    };
    return overview.run({ sampler, damage: { list: () => [] } } as never, input);
  }
  const namesOf = (queues: { name: string }[]) => queues.map(({ name }) => name);
  const pending = (name: string, count: number) => sampleOf(name, { counts: { pending: count } });

  it.each([
    [{}, ["Mail", "email", "sms"]],
    [{ search: "mAIL" }, ["Mail", "email"]],
    [{ sort: "pending" }, ["email", "sms", "Mail"]],
    [{ offset: 2 }, ["sms"]],
  ])("with %j lists %j, and adds up all queues", async (input, names) => {
    const { queues, totals } = await read([pending("sms", 2), pending("Mail", 1), pending("email", 4)], input);
    expect([namesOf(queues), totals.pending, totals.dead]).toEqual([names, 7, 0]);
  });

  it("counts the blocked workflows of all queues, whatever blocks them", async () => {
    const blocked = { mismatch: 1, failing: 2, stopped: 4 };
    const samples = [sampleOf("a", { blocked }), sampleOf("b", { blocked }), sampleOf("c")];
    expect((await read(samples, { search: "c" })).blockedCount).toBe(14);
  });

  it.each([
    [50, 0, 50, undefined],
    [51, 0, 50, 50],
    [51, 50, 1, undefined],
  ])("of %i queues from offset %i lists %i, and continues at %s", async (length, offset, count, next) => {
    const samples = Array.from({ length }, (_, at) => sampleOf(`q${at}`));
    const { queues, nextOffset } = await read(samples, { offset });
    expect([queues.length, nextOffset]).toEqual([count, next]);
  });

  it("shows the memory of the fullest server, if that is low", async () => {
    const { lowMemory } = await read([sampleOf("h", using(80)), sampleOf("i", using(100)), sampleOf("j", using(10))]);
    expect(lowMemory).toEqual(using(100).memory);
    expect((await read([sampleOf("a", using(79))])).lowMemory).toBeUndefined();
  });

  it("shows the hundred most urgent problems", async () => {
    const waits = Array.from({ length: 100 }, () => ({ code: "long_wait" }));
    const { problems, problemCount } = await read([
      sampleOf("a", { problems: waits }),
      sampleOf("b", { problems: [{ code: "blocked" }] }),
    ]);
    expect([problems[0], problems.length, problemCount]).toEqual([{ queue: "b", code: "blocked" }, 100, 101]);
  });

  it.each([
    [8, false],
    [9, true],
  ])("of %i queues, with one read and seven unreadable, is partial: %s", async (queueCount, isPartial) => {
    const errors = new Map([..."abcdefg"].map((name) => [name, "NOPERM"]));
    const page = await read([sampleOf("q")], {}, { errors, queueCount });
    expect([page.isPartial, page.errors]).toEqual([isPartial, [...errors].slice(0, 6)]);
  });

  it("charts the last hour of all queues, and the last 15 whole minutes of each", async () => {
    const minutes = [60, 59, 16, 15, 1, 0].map((age) => ago(age, { completed: age + 1 }));
    const { history, queues } = await read([
      sampleOf("a", { minutes }),
      sampleOf("b", { minutes: [ago(0, { completed: 10, failed: 5, cancelled: 2 })] }),
    ]);
    expect([history.length, history[0], history[59]]).toEqual([
      60,
      { atMs: NOW - 59 * MINUTE_MS, completed: 60, dead: 0, cancelled: 0 },
      { atMs: NOW, completed: 11, dead: 3, cancelled: 2 },
    ]);
    expect(queues[0]?.trend).toEqual([16, ...Array.from({ length: 13 }, () => 0), 2]);
  });

  it("fills the live chart with averages up to its first sample", async () => {
    const minutes = [3, 2, 1].map((age) => ago(age, { completed: age * 60, failed: 30 }));
    const sampled = { atMs: NOW - 30_000, completed: 9, dead: 0 };
    const { live } = await read([sampleOf("q", { minutes })], {}, { live: [sampled], now: NOW + 30_000 });
    expect(live).toEqual([{ atMs: NOW - 90_000, completed: 2, dead: 0.5 }, sampled]);
  });
});

describe("the sampler", () => {
  function setup() {
    const site = stepWorld({ fine() {}, fail: failing("no"), flow: (_, { step }) => step.wait("go") });
    const { connection, clock } = site.world;
    const directory = new QueueDirectory(connection, { authorize: () => true });
    const sampler = new Sampler(connection, directory);
    onTestFinished(() => directory.close());
    /** Polls once after this time, in which no timer fires. */
    async function poll(ms = 0): Promise<Sampler> {
      clock.shift(ms);
      await sampler.refresh("all");
      return sampler;
    }
    return { ...site, directory, sampler, poll };
  }

  it("measures jobs per second between passes, without cancelled jobs, for three minutes", async () => {
    const { queue, world, started, poll } = setup();
    const { id } = await started();
    await queue.add("fine", {});
    await world.drain();
    expect((await poll()).live).toEqual([]);
    for (const name of ["fine", "fine", "fine", "fail"]) await queue.add(name, {}, { attempts: 1 });
    await queue.cancel(id);
    await world.drain();
    await poll(2000);
    const quiet = { atMs: VIRTUAL_EPOCH_MS + 4000, completed: 0, dead: 0 };
    expect((await poll(2000)).live).toEqual([{ atMs: VIRTUAL_EPOCH_MS + 2000, completed: 1.5, dead: 0.5 }, quiet]);
    expect((await poll(178_000)).live).toEqual([quiet, { ...quiet, atMs: VIRTUAL_EPOCH_MS + 182_000 }]);
    expect((await poll(180_000)).live).toEqual([]);
  });

  it("starts a pass for a poll that is at most 50 ms early", async () => {
    const { queue, started, poll } = setup();
    const scheduledAfter = async (ms: number) => (await poll(ms)).samples.get("q")?.counts.scheduled;
    await started();
    await poll();
    await queue.add("fine", {}, { delay: "1h" });
    expect([await scheduledAfter(1949), await scheduledAfter(1)]).toEqual([1, 2]);
  });

  it("looks for trouble every 3 seconds and for problems every 15, or at once after an action", async () => {
    const { started, sampler, world } = setup();
    await started();
    const agesAfter = async (ms: number, hasChanged?: true) => {
      world.clock.shift(ms);
      const { trouble, health } = await sampler.read("q", hasChanged && { hasChanged });
      return [trouble, health!].map(({ readAt }) => world.clock.now() - readAt).join();
    };
    const ages: string[] = [];
    for (const ms of [0, 2999, 1, 11_999, 1]) ages.push(await agesAfter(ms));
    ages.push(await agesAfter(1, true), await agesAfter(-15_000));
    expect(ages).toEqual(["0,0", "2999,2999", "0,3000", "0,14999", "1,0", "0,0", "0,0"]);
  });

  it("keeps the totals current while a check is slow, and gives no verdict until it ends", async () => {
    const { queue, started, sampler, directory, poll } = setup();
    await started();
    let finish = () => {};
    const slow = new Promise<[]>((resolve) => {
      finish = () => resolve([]);
    });
    vi.spyOn(directory.open("q"), "getProblems").mockReturnValue(slow);
    await poll();
    await queue.add("fine", {}, { delay: "1h" });
    const sample = (await poll(2000)).samples.get("q")!;
    expect(summaryOf(sample, sampler.now)).toMatchObject({ counts: { scheduled: 2 }, isChecking: true });
    finish();
    await sampler.refresh("briefly");
    expect(sampler.samples.get("q")).toMatchObject({ counts: { scheduled: 2 }, health: { problems: [] } });
  });

  it("keeps reporting a queue whose check fails", async () => {
    const { started, sampler, directory, poll } = setup();
    await started();
    vi.spyOn(directory.open("q"), "getProblems").mockRejectedValue(new EchoMQError("permission", "refused"));
    await sampler.refresh("briefly");
    expect([...sampler.errors]).toEqual([["q", "refused"]]);
    expect([...(await poll(2000)).errors]).toEqual([["q", "refused"]]);
  });

  it("counts due jobs only while every worker is paused, and marks a silent worker", async () => {
    const { queue, worker, world, sampler } = setup();
    await queue.add("fine", {}, { delay: "5s" });
    await queue.add("fine", {}, { delay: "1d" });
    await world.drain();
    const readAfter = async (ms: number) => {
      world.clock.shift(ms);
      const { trouble, workers } = await sampler.read("q");
      return [trouble.dueCount, workers.map(({ isSilent }) => isSilent)];
    };
    expect(await readAfter(5000)).toEqual([0, [false]]);
    expect(await readAfter(3_600_000)).toEqual([1, [true]]);
    world.clock.shift(-3_605_000);
    await queue.pauseWorker(worker.id);
    await world.drain();
    expect(await readAfter(5000)).toEqual([1, [false]]);
  });

  it.each([
    ["permission", [], [["q", "refused"]]],
    ["server_busy", ["q"], []],
    ["closed", ["q"], []],
  ] as const)("after the error %s has the samples %j and the errors %j, and recovers", async (code, names, errors) => {
    const { started, sampler, directory, poll } = setup();
    await started();
    await poll();
    const error = new EchoMQError(code, "refused");
    vi.spyOn(directory.open("q"), "getOverview").mockRejectedValueOnce(error);
    expect(await poll(2000).catch((thrown: unknown) => thrown)).toBe(errors.length === 0 ? error : sampler);
    expect([[...sampler.samples.keys()], [...sampler.errors]]).toEqual([names, errors]);
    await poll(errors.length === 0 ? 0 : 2000);
    expect([[...sampler.samples.keys()], [...sampler.errors]]).toEqual([["q"], []]);
  });

  it("forgets and closes a queue that has been deleted", async () => {
    const { world, started, directory, poll } = setup();
    await started();
    const other = world.queue("other");
    await other.add("later", {}, { delay: "1h" });
    expect((await poll()).queueCount).toBe(2);
    const [kept, opened] = [await directory.get("q"), await directory.get("other")];
    await other.obliterate({ force: true });
    const { samples, queueCount } = await poll(2000);
    expect([[...samples.keys()], queueCount, await kept.isPaused()]).toEqual([["q"], 1, false]);
    await expect(opened.isPaused()).rejects.toMatchObject({ code: "closed" });
    await expect(directory.get("other")).rejects.toMatchObject({ code: "queue_absent" });
    await directory.close();
    await expect(kept.isPaused()).rejects.toMatchObject({ code: "closed" });
  });
});

describe("the read cache", () => {
  function setup() {
    const clock = new VirtualClock();
    const cache = new ReadCache(clock, 100);
    let reads = 0;
    return { clock, cache, get: (key: string) => cache.get(key, async () => ++reads) };
  }

  it("shares a slow read, and keeps its value from when it ends", async () => {
    const { clock, cache, get } = setup();
    const slow = cache.get("a", () => new Promise((resolve) => clock.after(500, () => resolve("slow"))));
    await clock.advance(400);
    const joined = get("a");
    await clock.advance(199);
    expect([await slow, await joined, await get("b"), await get("a")]).toEqual(["slow", "slow", 1, "slow"]);
    await clock.advance(1);
    expect([await get("a"), await get("b")]).toEqual([2, 1]);
  });

  it("keeps no failure, and nothing after it is cleared", async () => {
    const { cache, get } = setup();
    await expect(cache.get("a", () => Promise.reject(new Error("no")))).rejects.toThrow("no");
    expect(await get("a")).toBe(1);
    cache.clear();
    expect(await get("a")).toBe(2);
  });

  it("drops the oldest of more than 200 values", async () => {
    const { get } = setup();
    await Promise.all(Array.from({ length: 201 }, (_, at) => get(`${at + 1}`)));
    expect([await get("2"), await get("1")]).toEqual([2, 202]);
  });
});

it("the outline cache keeps the 50 jobs that were viewed last", async () => {
  const { world } = stepWorld(() => {});
  const jobs = await world.queue("idle").addBulk(Array.from({ length: 51 }, () => ({ name: "a", data: {} })));
  const cache = new OutlineCache(world.connection);
  const calls = [vi.spyOn(world.connection, "command"), vi.spyOn(world.connection, "act")];
  const needsServer = async (at: number) => {
    for (const spy of calls) spy.mockClear();
    await cache.read({ id: jobs[at]!.id, queueName: "idle" }, "stamp");
    return calls.some((spy) => spy.mock.calls.length > 0);
  };
  for (let at = 0; at < 50; at++) await needsServer(at);
  const reads = [await needsServer(0), await needsServer(50), await needsServer(0), await needsServer(2)];
  expect([...reads, await needsServer(1)]).toEqual([false, true, false, false, true]);
});
