/** Jobs that are the same, from `add` to the end of their handlers, on virtual time. */

import { describe, expect, test } from "vitest";
import type { AddedJob } from "../../../../src/features/job/job.ts";
import type { JobOptions } from "../../../../src/features/job/job-options.ts";
import { QueueCore } from "../../../../src/features/queue/queue.ts";
import type { QueueOptions } from "../../../../src/features/queue/queue-options.ts";
import { UnrecoverableError } from "../../../../src/features/retry/control-error.ts";
import type { WorkerOptions } from "../../../../src/features/worker/worker-options.ts";
import { broken } from "../../../support/worlds/remote-engine.ts";
import { QUEUE, WorkerFixture } from "../worker/worker-fixture.ts";

/** One run of a handler: when it began, since the world did, and with which data. */
interface Run {
  readonly at: number;
  readonly data: unknown;
  readonly id: string;
}

function setup(options: QueueOptions = {}) {
  const world = new WorkerFixture();
  const lease = { engine: world.engine, release: async () => {} };
  const queue = new QueueCore<Record<string, unknown>>(QUEUE, lease, options);
  const runs: Run[] = [];
  /** A worker whose handlers take `ms` each. */
  const work = (ms = 0, more: WorkerOptions = {}) =>
    world.worker(async (job) => {
      runs.push({ at: world.elapsedMs, data: job.data, id: job.id });
      if (ms > 0) await world.pause(ms);
    }, more);
  const add = async (data: unknown, jobOptions: JobOptions) => {
    const added = queue.add("mail", data, jobOptions);
    await world.settle();
    return await added;
  };
  const dataOf = () => runs.map(({ data }) => data);
  const sound = async () => {
    expect(await world.violations()).toEqual([]);
    await world.closeAll();
  };
  return { world, queue, runs, work, add, dataOf, sound };
}

function reported({ outcome, existing }: AddedJob): readonly unknown[] {
  return [outcome, existing?.id, existing?.state];
}

const X = { deduplication: { id: "x" } } as const;

describe("a deduplication ID", () => {
  test("drops other jobs while its job is pending, active or scheduled, and returns that job's ID", async () => {
    const { world, add, work, runs, queue, sound } = setup();
    const first = await add(1, { ...X, delay: 500 });
    expect(reported(first)).toEqual(["added", undefined, undefined]);
    const second = await add(2, X);
    expect(reported(second)).toEqual(["deduplicated", first.id, "scheduled"]);
    expect(second.id).toBe(first.id);
    expect(second.data).toBe(2);
    expect((await queue.getJob(first.id))?.deduplicationId).toBe("x");
    work(100);
    await world.advance(550);
    expect(reported(await add(3, X))).toEqual(["deduplicated", first.id, "active"]);
    expect(await queue.getDeduplicationJobId("x")).toBe(first.id);
    await world.advance(100);
    expect(await queue.getDeduplicationJobId("x")).toBeUndefined();
    expect((await add(4, X)).outcome).toBe("added");
    await world.advance(200);
    expect(runs.map(({ data }) => data)).toEqual([1, 4]);
    await sound();
  });

  test("lets a delayed job run and a failed one retry, and is free after the job dies", async () => {
    const { world, add, runs, sound } = setup();
    const failing = new Set(["fails once"]);
    world.worker((job) => {
      runs.push({ at: world.elapsedMs, data: job.data, id: job.id });
      if (job.data === "dies") throw new UnrecoverableError("never");
      if (failing.delete(job.data as string)) throw new Error("once");
    });
    await add("delayed", { ...X, delay: 1000 });
    await world.advance(1000);
    await add("fails once", { ...X, backoff: 100 });
    expect(reported(await add("too early", X))[0]).toBe("deduplicated");
    await world.advance(1000);
    await add("dies", X);
    await world.advance(10);
    expect(await world.counts()).toMatchObject({ dead: 1 });
    expect((await add("after the death", X)).outcome).toBe("added");
    await world.advance(10);
    expect(runs.map(({ data }) => data)).toEqual(["delayed", "fails once", "fails once", "dies", "after the death"]);
    await sound();
  });

  test("is free if its job is gone without having released it", async () => {
    const { world, add, queue } = setup();
    const lost = await add(1, X);
    await world.engine.store.command(["DEL", `emq:{${QUEUE}}:job:${lost.id}`]);
    await world.engine.store.command(["ZREM", `emq:{${QUEUE}}:pending`, lost.id]);
    expect(await queue.getDeduplicationJobId("x")).toBeUndefined();
    expect((await add(2, X)).outcome).toBe("added");
    expect((await add(3, X)).outcome).toBe("deduplicated");
  });

  test("stores one of two concurrent adds if the first disconnects before or after its command", async () => {
    for (const when of ["before", "after"] as const) {
      const { world, add, queue, dataOf, work, sound } = setup();
      const other = new QueueCore<Record<string, unknown>>(QUEUE, {
        engine: world.otherEngine(),
        release: async () => {},
      });
      await add(0, {});
      world.engine.faultOf = ({ command }) => (command === "ADMIT" ? { error: broken(), when } : undefined);
      const first = queue.add("mail", "first", X).catch((error: unknown) => error);
      const second = other.add("mail", "second", X);
      await world.settle();
      const lost = (await first) as { code: string; details: { id: string } };
      expect(lost.code).toBe("disconnected");
      world.engine.faultOf = () => undefined;
      const known = when === "before" ? ["added", undefined, undefined] : ["deduplicated", lost.details.id, "pending"];
      expect(reported(await second)).toEqual(known);
      // Repeating the add with its ID returns the original outcome.
      const again = await add("first", { ...X, id: lost.details.id });
      expect(again.outcome).toBe(when === "before" ? "deduplicated" : "duplicate");
      work();
      await world.advance(10);
      expect(dataOf()).toEqual([0, when === "before" ? "second" : "first"]);
      await sound();
    }
  });

  test("recognises its own job when an add is resent after a lost reply", async () => {
    const { world, queue, add, sound } = setup();
    await add(0, {});
    let isFirst = true;
    world.engine.faultOf = ({ command }) => {
      if (command !== "ADMIT" || !isFirst) return undefined;
      isFirst = false;
      return { error: broken(), when: "after" };
    };
    const added = queue.add("mail", 1, { deduplication: { id: "x", ttl: "1m" }, retryOnDisconnect: true });
    await world.advance(5000);
    expect(reported(await added)).toEqual(["added", undefined, undefined]);
    await sound();
  });

  test("drops jobs for its ttl from the add, whatever happens to its job", async () => {
    const { world, add, work, dataOf, queue, sound } = setup();
    const throttled = { deduplication: { id: "x", ttl: "2s" } } as const;
    work();
    const first = await add(1, throttled);
    await world.advance(1000);
    expect(reported(await add(2, throttled))).toEqual(["deduplicated", first.id, "absent"]);
    // A key is there until its last millisecond is over.
    await world.advance(1001);
    expect((await add(3, throttled)).outcome).toBe("added");
    await world.advance(1000);
    expect(await queue.removeDeduplicationKey("x")).toBe(true);
    expect(await queue.removeDeduplicationKey("x")).toBe(false);
    expect((await add(4, throttled)).outcome).toBe("added");
    await world.advance(10);
    expect(dataOf()).toEqual([1, 3, 4]);
    await sound();
  });

  test("restarts its ttl on each add with extend", async () => {
    const { world, add, work, dataOf, sound } = setup();
    const sliding = { deduplication: { id: "x", ttl: "2s", extend: true } } as const;
    work();
    for (let n = 0; n < 5; n++) {
      expect((await add(n, sliding)).outcome).toBe(n === 0 ? "added" : "deduplicated");
      await world.advance(1500);
    }
    await world.advance(501);
    expect((await add("later", sliding)).outcome).toBe("added");
    await world.advance(10);
    expect(dataOf()).toEqual([0, "later"]);
    await sound();
  });

  test("is free after its ttl or its job ends, under the exclusive policy", async () => {
    const { world, add, work, sound } = setup();
    const bounded = { deduplication: { id: "x", ttl: "2s", policy: "exclusive" } } as const;
    await add(1, bounded);
    await world.advance(2000);
    expect((await add(2, bounded)).outcome).toBe("deduplicated");
    await world.advance(1);
    expect((await add(3, bounded)).outcome).toBe("added");
    work();
    await world.advance(10);
    expect((await add(4, bounded)).outcome).toBe("added");
    await world.advance(10);
    await sound();
  });
});

describe("a replacement", () => {
  test("gives a waiting job new data, options and delay, and keeps its ID", async () => {
    const { world, add, queue, work, runs, sound } = setup();
    const replacing = { deduplication: { id: "x", replace: true } } as const;
    const first = await add(1, { ...replacing, delay: "1h", priority: 5 });
    const second = await add(2, { ...replacing, delay: "2s", lane: "tenant", attempts: 7 });
    expect(reported(second)).toEqual(["replaced", first.id, "scheduled"]);
    expect(second.id).toBe(first.id);
    const job = await queue.getJob(first.id);
    expect(job).toMatchObject({ data: 2, priority: 0, lane: "tenant", options: { attempts: 7 } });
    work(1000);
    await world.advance(2100);
    const third = await add(3, replacing);
    expect(third.outcome).toBe("added");
    await world.advance(5000);
    expect(runs).toEqual([
      { at: 2000, data: 2, id: first.id },
      { at: 3000, data: 3, id: third.id },
    ]);
    await sound();
  });

  test("keeps the job's position, so that repeated replacements cannot starve it", async () => {
    const { world, add, work, dataOf, sound } = setup();
    const replacing = { deduplication: { id: "x", replace: true } } as const;
    await add("a", {});
    await add(0, replacing);
    await add("b", {});
    for (let n = 1; n <= 20; n++) await add(n, replacing);
    work();
    await world.advance(10);
    expect(dataOf()).toEqual(["a", 20, "b"]);
    await sound();
  });

  test("resets the attempts of a job that has failed", async () => {
    const { world, add, runs, sound } = setup();
    const replacing = { deduplication: { id: "x", replace: true } } as const;
    world.worker((job) => {
      runs.push({ at: world.elapsedMs, data: job.data, id: job.id });
      if (runs.length < 4) throw new Error("bad");
    });
    await add("old", { ...replacing, attempts: 3, backoff: 1000 });
    await world.advance(1500);
    expect(runs.length).toBe(2);
    expect((await add("new", { ...replacing, attempts: 3, backoff: 1000 })).outcome).toBe("replaced");
    await world.advance(5000);
    expect(runs.map(({ data }) => data)).toEqual(["old", "old", "new", "new"]);
    await sound();
  });
});

describe("a debounce", () => {
  test("runs the last job of a burst after wait, or after maxWait", async () => {
    const burst = async (options: JobOptions) => {
      const { world, add, work, runs, sound } = setup();
      work();
      for (let n = 0; n < 5; n++) {
        await add(n, options);
        await world.advance(1000);
      }
      await world.advance(20_000);
      await sound();
      return runs.map(({ at, data }) => [at, data]);
    };
    expect(await burst({ debounce: { id: "x", wait: "2s" } })).toEqual([[6000, 4]]);
    expect(await burst({ debounce: { id: "x", wait: "2s", maxWait: "3s" } })).toEqual([
      [3000, 2],
      [6000, 4],
    ]);
    const inWordsOfBullmq = { delay: 2000, deduplication: { id: "x", ttl: "2000ms", extend: true, replace: true } };
    expect(await burst(inWordsOfBullmq)).toEqual([[6000, 4]]);
  });

  test("loses no job that is added while the previous one runs, and runs it afterwards", async () => {
    const { world, add, work, runs, sound } = setup();
    const debounced = { debounce: { id: "x", wait: 100 } } as const;
    work(1000, { concurrency: 5 });
    await add(1, debounced);
    await world.advance(500);
    expect((await add(2, debounced)).outcome).toBe("added");
    expect((await add(3, debounced)).outcome).toBe("replaced");
    await world.advance(5000);
    expect(runs.map(({ at, data }) => [at, data])).toEqual([
      [100, 1],
      [1100, 3],
    ]);
    await sound();
  });

  test("runs replaced and successor jobs in their lane, and absorbs 100,000 adds in small commands", async () => {
    const { world, queue, add, work, dataOf, sound } = setup();
    const debounced = { lane: "k", debounce: { id: "x", wait: 1000 } } as const;
    await add(1, debounced);
    expect((await add(2, debounced)).outcome).toBe("replaced");
    await add(3, { lane: "k" });
    work();
    await world.advance(2000);
    expect(dataOf()).toEqual([3, 2]);
    const before = world.engine.sent("ADMIT").length;
    const adds: Promise<AddedJob>[] = [];
    for (let n = 0; n < 100_000; n++) adds.push(queue.add("mail", n, debounced));
    await world.settle();
    const outcomes = (await Promise.all(adds)).map(({ outcome }) => outcome);
    expect([outcomes.indexOf("added"), outcomes.lastIndexOf("added")]).toEqual([0, 0]);
    expect(new Set(outcomes.slice(1))).toEqual(new Set(["replaced"]));
    const acts = world.engine.sent("ADMIT").slice(before);
    // One batch leaves early while the burst waits for a wide ID block.
    expect(acts.length).toBe(501);
    expect(Math.max(...acts.map(({ args }) => Number(args[1])))).toBe(200);
    expect(await world.counts()).toMatchObject({ pending: 0, scheduled: 1 });
    await world.advance(2000);
    expect(dataOf()).toEqual([3, 2, 99_999]);
    await sound();
  }, 120_000);
});

describe("keepLastIfActive", () => {
  test("runs the last job added during a run afterwards, under its own ID", async () => {
    const { world, queue, add, work, runs, sound } = setup();
    const kept = { deduplication: { id: "x", keepLastIfActive: true } } as const;
    work(1000, { concurrency: 5 });
    const first = await add(1, { ...kept, jobId: "invoice-1" });
    const second = await add(2, { ...kept, jobId: "invoice-2" });
    expect(reported(second)).toEqual(["added", undefined, undefined]);
    expect((await queue.getJob("invoice-2"))?.id).toBe(second.id);
    expect(await queue.explain("invoice-2")).toMatchObject({
      state: "scheduled",
      reasons: [{ kind: "follows", id: first.id }],
    });
    const third = await add(3, { ...kept, jobId: "invoice-3" });
    expect(reported(third)).toEqual(["replaced", second.id, "scheduled"]);
    expect(await queue.getJob("invoice-2")).toBeUndefined();
    expect(await world.violations()).toEqual([]);
    await world.advance(1000);
    expect((await queue.getJob("invoice-3"))?.state).toBe("active");
    expect(await queue.getDeduplicationJobId("x")).toBe(second.id);
    await world.advance(5000);
    expect(runs).toEqual([
      { at: 0, data: 1, id: first.id },
      { at: 1000, data: 3, id: second.id },
    ]);
    await sound();
  });

  test("passes the previous job's jobId to its successor", async () => {
    const { world, queue, add, work, runs, sound } = setup();
    const kept = { deduplication: { id: "x", keepLastIfActive: true }, jobId: "report" } as const;
    work(1000);
    await add(1, kept);
    const second = await add(2, kept);
    expect(second.outcome).toBe("added");
    await world.advance(1500);
    expect(await queue.getJob("report")).toMatchObject({ id: second.id, state: "active", jobId: "report" });
    await world.advance(5000);
    expect(runs.map(({ data }) => data)).toEqual([1, 2]);
    await sound();
  });

  test("runs the successor even if the previous job dies, is removed or loses its worker", async () => {
    const kept = { deduplication: { id: "x", keepLastIfActive: true } } as const;
    const died = setup();
    died.world.worker(async (job) => {
      died.runs.push({ at: died.world.elapsedMs, data: job.data, id: job.id });
      await died.world.pause(100);
      if (job.data === 1) throw new UnrecoverableError("never");
    });
    await died.add(1, kept);
    await died.add(2, kept);
    await died.world.advance(1000);
    expect(died.dataOf()).toEqual([1, 2]);
    await died.sound();

    const removed = setup();
    removed.work(100);
    const first = await removed.add(1, kept);
    await removed.add(2, { ...kept, delay: 5000 });
    expect(await removed.queue.remove(first.id)).toBe("ok");
    await removed.world.advance(4900);
    expect(removed.dataOf()).toEqual([1]);
    await removed.world.advance(200);
    expect(removed.dataOf()).toEqual([1, 2]);
    await removed.world.advance(5000);
    await removed.sound();

    const crashed = setup();
    await crashed.add(1, kept);
    await crashed.world.jobs.claim(QUEUE, 1000);
    await crashed.add(2, kept);
    crashed.work(10, { crashLimit: 1 });
    await crashed.world.advance(60_000);
    expect(crashed.dataOf()).toEqual([2]);
    await crashed.sound();
  });

  test("drops a job while the previous one waits, or replaces that with replace", async () => {
    const { add, sound } = setup();
    const first = await add(1, { deduplication: { id: "x", keepLastIfActive: true } });
    expect(reported(await add(2, { deduplication: { id: "x", keepLastIfActive: true } }))).toEqual([
      "deduplicated",
      first.id,
      "pending",
    ]);
    const both = { deduplication: { id: "x", keepLastIfActive: true, replace: true } } as const;
    expect(reported(await add(3, both))).toEqual(["replaced", first.id, "pending"]);
    await sound();
  });
});

describe("the policies of pg-boss", () => {
  test("short lets one wait while any number run", async () => {
    const { world, add, work, sound } = setup();
    const short = { deduplication: { id: "x", policy: "short" } } as const;
    work(1000, { concurrency: 3, prefetch: 0 });
    for (let n = 0; n < 3; n++) {
      expect((await add(n, short)).outcome).toBe("added");
      await world.advance(10);
    }
    expect((await add(3, short)).outcome).toBe("added");
    expect((await add(4, short)).outcome).toBe("deduplicated");
    await world.advance(5000);
    await sound();
  });

  test("exclusive lets one wait or run", async () => {
    const { world, add, work, sound } = setup();
    const exclusive = { deduplication: { id: "x", policy: "exclusive" } } as const;
    work(1000, { concurrency: 5 });
    expect((await add(1, exclusive)).outcome).toBe("added");
    await world.advance(10);
    expect((await add(2, exclusive)).outcome).toBe("deduplicated");
    await world.advance(2000);
    await sound();
  });

  test("singleton lets any number wait and runs one at a time, in their order", async () => {
    const { world, add, work, runs, sound } = setup();
    const singleton = { deduplication: { id: "x", policy: "singleton" } } as const;
    work(1000, { concurrency: 5 });
    for (let n = 0; n < 4; n++) expect((await add(n, singleton)).outcome).toBe("added");
    await world.advance(10_000);
    expect(runs.map(({ at, data }) => [at, data])).toEqual([0, 1, 2, 3].map((n) => [n * 1000, n]));
    await sound();
  });

  test("stately lets one wait and one run", async () => {
    const { world, add, work, dataOf, sound } = setup();
    const stately = { deduplication: { id: "x", policy: "stately" } } as const;
    work(1000, { concurrency: 5 });
    await add(0, stately);
    await world.advance(10);
    expect((await add(1, stately)).outcome).toBe("added");
    expect((await add(2, stately)).outcome).toBe("deduplicated");
    await world.advance(10_000);
    expect(dataOf()).toEqual([0, 1]);
    await sound();
  });
});

describe("only once", () => {
  test("an ID holds for its ttl, and concurrencyKey is a lane", async () => {
    const { world, add, work, queue, sound } = setup();
    const first = await add(1, { deduplication: { id: "order-7", ttl: "30d" }, concurrencyKey: "tenant" });
    expect((await queue.getJob(first.id))?.lane).toBe("tenant");
    work();
    await world.advance(10);
    expect((await add(2, { deduplication: { id: "order-7", ttl: "30d" } })).outcome).toBe("deduplicated");
    const leftMs = await world.engine.store.command(["PTTL", `emq:{${QUEUE}}:de:order-7`]);
    expect(leftMs).toBe(30 * 86_400_000 - 10);
    const short = { deduplication: { id: "order-8", ttl: "1s" } } as const;
    expect((await add(3, short)).outcome).toBe("added");
    await world.advance(1001);
    expect((await add(4, short)).outcome).toBe("added");
    await world.advance(10);
    await sound();
  });
});

describe("a jobId", () => {
  test.each([
    "42",
    "0",
    "a:b",
    "{x}",
    "ü 😀",
    "__proto__",
    "constructor",
    "a\u0000b",
    "100%",
    "%7Bx%7D",
    "%id:42",
    " ",
    "JOB",
    "JOB0Nb1VTbfnu",
    "ORD0Nb1VTbfnu4",
    "x".repeat(252),
  ])("of %j can be found, reported as a duplicate, changed, removed and reused", async (jobId) => {
    const { add, queue, sound } = setup();
    const first = await add(1, { jobId });
    expect(reported(await add(2, { jobId }))).toEqual(["duplicate", first.id, "pending"]);
    expect(await queue.getJob(jobId)).toMatchObject({ id: first.id, jobId, data: 1 });
    expect(await queue.getState(jobId)).toBe("pending");
    expect(await queue.explain(jobId)).toMatchObject({ id: first.id });
    expect(await queue.updateData(jobId, 3)).toBe("ok");
    expect(await queue.log(jobId, "line")).toBe(1);
    expect(await queue.getLogs(jobId)).toEqual(["line"]);
    const other = await add(4, { jobId: `${jobId.slice(0, 240)}.` });
    expect(other.outcome).toBe("added");
    expect((await queue.getJob(first.id))?.data).toBe(3);
    expect(await queue.remove(jobId)).toBe("ok");
    expect([await queue.getJob(jobId), await queue.getState(jobId), await queue.remove(jobId)]).toEqual([
      undefined,
      "absent",
      "gone",
    ]);
    expect((await add(5, { jobId })).outcome).toBe("added");
    await sound();
  });

  test.each(["", "x".repeat(300), "{".repeat(100), "\ud800", "JOB0Nb1VTbfnu4", 4.2, null, {}])(
    "of %j is rejected before any write",
    async (jobId) => {
      const { world, queue } = setup();
      await expect(queue.add("mail", 1, { jobId: jobId as string })).rejects.toMatchObject({ code: "invalid_job_id" });
      expect(world.engine.acts).toEqual([]);
    },
  );

  test("is independent of a deduplication ID with the same text", async () => {
    const { add, queue, sound } = setup();
    const named = await add(1, { jobId: "x" });
    const other = await add(2, { deduplication: { id: "x" } });
    expect([named.outcome, other.outcome]).toEqual(["added", "added"]);
    expect((await add(3, { deduplication: { id: "%id:x" } })).outcome).toBe("added");
    expect((await queue.getJob("x"))?.id).toBe(named.id);
    await sound();
  });

  test("of a retained job is a duplicate with its state, unless replaceFinished is set", async () => {
    const { world, add, queue, work, dataOf, sound } = setup();
    const options = { jobId: "X", removeOnComplete: { age: "24h" } } as const;
    work();
    const first = await add(1, options);
    await world.advance(10);
    expect(reported(await add(2, options))).toEqual(["duplicate", first.id, "completed"]);
    // No heartbeat runs meanwhile, so simulating a day is fast.
    await world.closeAll();
    await world.advance(86_000_000);
    expect(reported(await add(3, options))).toEqual(["duplicate", first.id, "completed"]);
    const second = await add(4, { ...options, replaceFinished: true });
    expect(reported(second)).toEqual(["replaced", first.id, "completed"]);
    expect(second.id).not.toBe(first.id);
    work();
    await world.advance(10);
    expect(await queue.getJob(first.id)).toBeUndefined();
    expect(await queue.getJob("X")).toMatchObject({ id: second.id, state: "completed" });
    expect(dataOf()).toEqual([1, 4]);
    await sound();
  });

  test("is released when its retained job expires", async () => {
    const { world, add, queue, work, sound } = setup();
    work();
    await add(1, { jobId: "X", removeOnComplete: { age: "10s" } });
    await world.advance(10);
    expect((await queue.getJob("X"))?.state).toBe("completed");
    await world.advance(60_000);
    expect(await queue.getJob("X")).toBeUndefined();
    expect(await world.engine.store.command(["KEYS", `emq:{${QUEUE}}:de:*`])).toEqual([]);
    await sound();
  });

  test("is released when a newer job evicts its retained job", async () => {
    const { world, add, queue, work, sound } = setup();
    work();
    for (const jobId of ["X", "Y"]) await add(1, { jobId, removeOnComplete: 1 });
    await world.advance(10);
    expect([await queue.getState("X"), await queue.getState("Y")]).toEqual(["absent", "completed"]);
    expect(await world.engine.store.command(["KEYS", `emq:{${QUEUE}}:de:*`])).toEqual([`emq:{${QUEUE}}:de:%id:Y`]);
    await sound();
  });

  test("of a dead job is held until the job is removed, completed or replaced", async () => {
    const { world, add, queue, sound } = setup();
    let isBad = true;
    world.worker(() => {
      if (isBad) throw new UnrecoverableError("never");
    });
    const first = await add(1, { jobId: "X" });
    await world.advance(10);
    expect(reported(await add(2, { jobId: "X" }))).toEqual(["duplicate", first.id, "dead"]);
    isBad = false;
    expect(await queue.retry("X")).toBe("ok");
    await world.advance(10);
    expect((await add(3, { jobId: "X" })).outcome).toBe("added");
    await world.advance(10);
    await sound();
  });

  test("is deduplicated within one bulk", async () => {
    const { world, queue } = setup();
    const bulk = queue.addBulk([
      { name: "mail", data: 1, opts: { jobId: "X" } },
      { name: "mail", data: 2, opts: { jobId: "X" } },
      { name: "mail", data: 3 },
      { name: "mail", data: 4, opts: { deduplication: { id: "d" } } },
      { name: "mail", data: 5, opts: { deduplication: { id: "d", replace: true } } },
    ]);
    await world.settle();
    const jobs = await bulk;
    expect(jobs.map(({ outcome }) => outcome)).toEqual(["added", "duplicate", "added", "added", "replaced"]);
    expect(jobs[1]?.id).toBe(jobs[0]?.id);
    expect((await queue.getJob(jobs[3]?.id ?? ""))?.data).toBe(5);
  });
});
