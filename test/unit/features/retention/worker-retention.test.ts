/** What is kept of jobs that have ended: by job, queue and worker, by number and by age, on virtual time. */

import { describe, expect, test } from "vitest";
import { QueueCore } from "../../../../src/features/queue/queue.ts";
import type { QueueOptions } from "../../../../src/features/queue/queue-options.ts";
import { UnrecoverableError } from "../../../../src/features/retry/control-error.ts";
import { turnRuns } from "../../../../src/protocol/turn-runs.ts";
import { broken } from "../../../support/worlds/remote-engine.ts";
import { QUEUE, WorkerFixture } from "../worker/worker-fixture.ts";

function setup(options: QueueOptions = {}) {
  const world = new WorkerFixture();
  const lease = { engine: world.engine, release: async () => {} };
  const queue = new QueueCore<Record<string, unknown>>(QUEUE, lease, options);
  const kept = async () =>
    (await world.engine.store.command(["ZRANGE", `emq:{${QUEUE}}:completed`, "0", "-1"])) as string[];
  return { world, queue, kept };
}

/** The retention arguments of a world's turns, as one string per turn. */
function sentRetention(world: WorkerFixture): string[] {
  return world.engine.sent("TURN").flatMap(({ args }) => {
    const runs = turnRuns(args).filter(({ op }) => op === "t" || op === "n");
    const messages = runs.map(({ from, past }) => args.slice(from + 2, past).join());
    return messages.length === 0 ? [] : [messages.join(" ")];
  });
}

describe("a completed job", () => {
  test("is deleted by default, and TURN carries no retention policy", async () => {
    const { world, queue } = setup();
    await queue.add("a", 1);
    world.worker(() => ({ done: true }));
    await world.settle();
    expect(await world.counts()).toMatchObject({ completed: 1, pending: 0 });
    expect(await world.engine.store.command(["KEYS", `emq:{${QUEUE}}:job:*`])).toEqual([]);
    expect(sentRetention(world)).toEqual([]);
    await world.closeAll();
  });

  test("exposes its result, finish time, attempts and state when retained", async () => {
    const { world, queue } = setup();
    const { id } = await queue.add("a", { n: 1 });
    const nothing = await queue.add("a", { n: 2 });
    world.worker((job) => ((job.data as { n: number }).n === 1 ? { done: [1, "ü"] } : undefined), {
      removeOnComplete: 10,
    });
    await world.settle();
    const job = await queue.getJob(id);
    expect(job).toMatchObject({ state: "completed", attempts: 1, data: { n: 1 }, returnValue: { done: [1, "ü"] } });
    expect(job?.finishedAt?.getTime()).toBe(world.ports.clock.now());
    expect(await queue.getState(id)).toBe("completed");
    expect((await queue.getJob(nothing.id))?.returnValue).toBeUndefined();
    expect(await world.violations()).toEqual([]);
    await world.closeAll();
  });

  test("is retained by the job's option, else the queue's, else the worker's", async () => {
    const { world, queue, kept } = setup({ defaultJobOptions: { removeOnComplete: 2 } });
    const plain = setup();
    world.worker(() => {}, { removeOnComplete: 1 });
    const run = async (from: typeof queue, options = {}) => {
      const { id } = await from.add("a", 1, options);
      await world.advance(1);
      return id;
    };
    const byQueue = [await run(queue), await run(queue), await run(queue)];
    expect(await kept()).toEqual(byQueue.slice(1));
    await run(queue, { removeOnComplete: true });
    expect(await kept()).toEqual(byQueue.slice(1));
    const byJob = await run(queue, { removeOnComplete: false });
    expect(await kept()).toEqual([...byQueue.slice(1), byJob]);
    const other = new QueueCore<Record<string, unknown>>(QUEUE, { engine: world.engine, release: async () => {} });
    const byWorker = await run(other);
    expect(await kept()).toEqual([byJob, byWorker]);
    await world.closeAll();
    await plain.queue.close();
  });

  test("that is retained makes an add of its ID a duplicate with its state", async () => {
    const { world, queue } = setup();
    const worker = world.worker(() => "done", { removeOnComplete: { age: "24h" } });
    const { id } = await queue.add("a", 1);
    await world.settle();
    const existing = { id, state: "completed" };
    expect(await queue.add("a", 2, { id })).toMatchObject({ outcome: "duplicate", existing });
    // Skip a day in one step. Simulating a poll every second would be slow.
    await worker.close();
    world.ports.clock.shift(24 * 3_600_000 - 10_000);
    world.worker(() => "done");
    await world.advance(8000);
    expect(await queue.add("a", 3, { id })).toMatchObject({ outcome: "duplicate", existing });
    await world.advance(5000);
    expect(await queue.add("a", 4, { id })).toMatchObject({ outcome: "added" });
    await world.closeAll();
  });

  test("retained for two seconds is deleted on an idle queue, with nine others", async () => {
    const { world, queue, kept } = setup();
    world.worker(() => {}, { removeOnComplete: { age: "2s" } });
    for (let n = 0; n < 10; n++) await queue.add("a", n);
    await world.settle();
    expect(await kept()).toHaveLength(10);
    await world.advance(1900);
    expect(await kept()).toHaveLength(10);
    await world.advance(3100);
    expect(await kept()).toEqual([]);
    expect(await world.engine.store.command(["KEYS", `emq:{${QUEUE}}:job:*`])).toEqual([]);
    expect(await world.engine.store.command(["KEYS", `emq:{${QUEUE}}:expiry`])).toEqual([]);
    await world.closeAll();
  });

  test("counts as completed if a resent acknowledgement finds it retained", async () => {
    const { world, queue } = setup();
    const reported: string[] = [];
    let lost = 0;
    world.engine.faultOf = ({ command, args }) => {
      if (command !== "TURN" || !args.includes("r") || lost > 0) return undefined;
      lost += 1;
      return { error: broken(), when: "after" };
    };
    const worker = world.worker(() => 7, { removeOnComplete: 5 });
    worker
      .on("completed", (job) => reported.push(job.id))
      .on("lease-lost", () => reported.push("lost"))
      .on("error", () => {});
    const { id } = await queue.add("a", 1);
    await world.advance(10_000);
    expect([lost, reported]).toEqual([1, [id]]);
    await world.closeAll();
  });
});

describe("a thousand expired completed jobs", () => {
  test("are deleted in slices of 25 by the sweeps", { tags: "slow" }, async () => {
    const { world, queue, kept } = setup();
    world.worker(() => {}, { removeOnComplete: { age: "500ms" }, concurrency: 100 });
    await queue.addBulk(Array.from({ length: 2500 }, (_, n) => ({ name: "a", data: n })));
    await world.settle();
    expect(await kept()).toHaveLength(2500);
    // The first sweep has a random start. If it runs just before the jobs expire, three more follow 2, 3 and 4 s later.
    await world.advance(4500);
    expect(await kept()).toEqual([]);
    expect(world.engine.sent("SWEEP").every(({ args }) => args[1] === "25")).toBe(true);
    await world.closeAll();
  });
});

describe("a dead job", () => {
  const fail = () => {
    throw new UnrecoverableError("no");
  };

  test("is kept among the newest ten thousand by default once it is a week old", { tags: "slow" }, async () => {
    const { world, queue } = setup();
    const old: string[] = [];
    while (old.length < 10_000) {
      old.push(...(await world.addMany(500)));
      const { jobs } = await world.jobs.turn(QUEUE, { worker: "w", leaseMs: 60_000, want: 500 });
      const settlements = jobs.map(({ id, token }) => ({ op: "k", id, token, error: "no" }) as const);
      await world.jobs.turn(QUEUE, { worker: "w", leaseMs: 60_000, want: 0, settlements });
    }
    await world.advance(7 * 86_400_000);
    world.worker(fail);
    for (let n = 0; n < 3; n++) await queue.add("a", n);
    await world.settle();
    expect(await world.counts()).toMatchObject({ dead: 10_000, failed: 10_003 });
    const [oldest] = (await world.engine.store.command(["ZRANGE", `emq:{${QUEUE}}:dead`, "0", "0"])) as string[];
    expect(oldest).toBe(old[3]);
    expect(await queue.getState(old[2] ?? "")).toBe("absent");
    await world.closeAll();
  });

  test("records when it died, and expires by age on an idle queue", async () => {
    const { world, queue } = setup();
    world.worker(fail, { removeOnFail: { count: 5, age: "10s" } });
    const { id } = await queue.add("a", 1);
    await world.settle();
    const job = await queue.getJob(id);
    expect(job).toMatchObject({ state: "dead", lastError: expect.stringContaining("no"), deathReason: "failed" });
    expect(job?.finishedAt?.getTime()).toBe(world.ports.clock.now());
    await world.advance(9000);
    expect(await queue.getState(id)).toBe("dead");
    await world.advance(3000);
    expect(await queue.getState(id)).toBe("absent");
    await world.closeAll();
  });

  test("is not deleted by its earlier expiry after a manual retry", async () => {
    const { world, queue } = setup();
    const worker = world.worker(fail, { removeOnFail: { age: "10s" } });
    const { id } = await queue.add("a", 1);
    await world.settle();
    await worker.close();
    expect(await queue.retry(id)).toBe("ok");
    const idle = world.worker(() => {}, { autorun: false });
    void idle.run();
    await idle.pause();
    await world.advance(20_000);
    expect(await queue.getState(id)).toBe("pending");
    await world.closeAll();
  });

  test("is deleted at once with removeOnFail, the job's option first, and still emits its event", async () => {
    const { world, queue } = setup();
    const reported: unknown[] = [];
    world.worker(fail, { removeOnFail: true }).on("failed", (job, _error, outcome) => reported.push(job.id, outcome));
    const gone = await queue.add("a", 1);
    const stays = await queue.add("a", 1, { removeOnFail: false });
    await world.settle();
    expect([await queue.getState(gone.id), await queue.getState(stays.id)]).toEqual(["absent", "dead"]);
    expect(reported).toEqual([gone.id, "dead", stays.id, "dead"]);
    await world.closeAll();
  });

  test.each([true, 5])("that crashed keeps its own removeOnFail beside a worker's %j", async (removeOnFail) => {
    const { world, queue } = setup();
    const forever = await queue.add("a", 1, { removeOnFail: false, jobId: "order" });
    const aged = await queue.add("a", 1, { removeOnFail: { age: "10s" } });
    await world.jobs.turn(QUEUE, { worker: "gone", leaseMs: 100, want: 2 });
    world.worker(() => {}, { crashLimit: 1, removeOnFail });
    const states = () => Promise.all([forever, aged].map(({ id }) => queue.getState(id)));
    await world.advance(3000);
    expect(await states()).toEqual(["dead", "dead"]);
    expect(await queue.add("a", 1, { jobId: "order" })).toMatchObject({ outcome: "duplicate" });
    await world.advance(15_000);
    expect(await states()).toEqual(["dead", "absent"]);
    await world.closeAll();
  });

  test("that crashed follows the sweeping worker's retention, after onPoison is called", async () => {
    const { world } = setup();
    const [id = ""] = await world.add({ data: 7 });
    await world.jobs.turn(QUEUE, { worker: "gone", leaseMs: 100, want: 1 });
    const reported: unknown[] = [];
    world.worker(() => {}, { crashLimit: 1, removeOnFail: true, onPoison: (job) => reported.push(job.id, job.data) });
    await world.advance(3000);
    expect(reported).toEqual([id, 7]);
    await world.advance(62_000);
    expect(await world.jobs.getState(QUEUE, id)).toBe("absent");
    await world.closeAll();
  });
});

describe("a worker's TURN calls", () => {
  test("send a retention policy once for consecutive jobs that share it", async () => {
    const { world, queue } = setup();
    world.worker(() => 1, { removeOnComplete: 3, concurrency: 10, prefetch: 0 });
    await queue.pause();
    await queue.addBulk([
      { name: "a", data: 1 },
      { name: "a", data: 2, opts: { removeOnComplete: 3 } },
      { name: "a", data: 3, opts: { removeOnComplete: 4, removeOnFail: 5, keepResult: "1s" } },
      { name: "a", data: 4, opts: { attempts: 4 } },
    ]);
    await queue.resume();
    await world.settle();
    expect(sentRetention(world)).toEqual(["3 4,0,5,0,1000 3"]);
    expect(await world.counts()).toMatchObject({ completed: 4 });
    await world.closeAll();
  });

  test("send the whole policy if a failure follows a completion", async () => {
    const { world, queue } = setup();
    const handler = ({ data }: { data: unknown }) =>
      data === 2 ? Promise.reject(new Error("boom")) : Promise.resolve();
    world.worker(handler, { removeOnComplete: 3, removeOnFail: true, concurrency: 10, prefetch: 0 });
    await queue.pause();
    await queue.addBulk([1, 2].map((data) => ({ name: "a", data, opts: { attempts: 1 } })));
    await queue.resume();
    await world.settle();
    expect(sentRetention(world)).toEqual(["3,0,0,0,0"]);
    expect(await world.counts()).toMatchObject({ completed: 1, dead: 0 });
    await world.closeAll();
  });
});

describe("a queue's stored retention", () => {
  test("applies from the next completion to workers without their own, and can be changed and removed", async () => {
    const { world, queue, kept } = setup();
    expect(await queue.retention()).toEqual({ removeOnComplete: undefined });
    world.worker(() => {});
    await queue.addBulk(Array.from({ length: 30 }, () => ({ name: "a", data: 1 })));
    await world.settle();
    expect(await kept()).toEqual([]);
    await queue.setRetention({ removeOnComplete: { count: 20, age: "1h" } });
    expect(await queue.retention()).toEqual({ removeOnComplete: { count: 20, age: "1h" } });
    await queue.addBulk(Array.from({ length: 30 }, () => ({ name: "a", data: 1 })));
    await world.settle();
    expect(await kept()).toHaveLength(20);
    await queue.setRetention({ removeOnComplete: 5 });
    // A completion deletes nine more jobs than it adds.
    await queue.add("a", 1);
    await world.settle();
    expect(await kept()).toHaveLength(11);
    await queue.add("a", 1);
    await world.settle();
    expect(await kept()).toHaveLength(5);
    await queue.setRetention({ removeOnComplete: null });
    await queue.add("a", 1);
    await world.settle();
    expect([await queue.retention(), await kept()]).toMatchObject([{ removeOnComplete: undefined }, { length: 5 }]);
    expect(await world.violations()).toEqual([]);
    await world.closeAll();
  });

  test("is overridden by a job's or a worker's", async () => {
    const { world, queue, kept } = setup();
    await queue.setRetention({ removeOnComplete: 5 });
    const worker = world.worker(() => {}, { removeOnComplete: true });
    await queue.add("a", 1);
    await world.settle();
    expect(await kept()).toEqual([]);
    const { id } = await queue.add("a", 1, { removeOnComplete: 1 });
    await world.settle();
    expect(await kept()).toEqual([id]);
    expect(worker.isRunning()).toBe(true);
    await world.closeAll();
  });

  test("is parsed as the transitions parse it, and rejected if malformed", async () => {
    const { world, queue } = setup();
    const meta = `emq:{${QUEUE}}:meta`;
    for (const [fields, messages] of [
      [["keep_n", "x", "keep_ms", "-1"], undefined],
      [["keep_n", "9007199254740991"], false],
      [["keep_n", "0"], true],
      [["keep_ms", "7"], { age: "7ms" }],
    ] as const) {
      await world.engine.store.command(["DEL", meta]);
      await world.engine.store.command(["HSET", meta, ...fields]);
      expect(await queue.retention()).toEqual({ removeOnComplete: messages });
    }
    const bad = async (change: object) => await queue.setRetention(change);
    await expect(bad({ removeOnFail: 1 })).rejects.toMatchObject({ code: "unknown_option" });
    await expect(bad({ removeOnComplete: { age: 0 } })).rejects.toMatchObject({ code: "invalid_option" });
    await bad({});
    expect(await queue.retention()).toEqual({ removeOnComplete: { age: "7ms" } });
    await world.closeAll();
  });
});
