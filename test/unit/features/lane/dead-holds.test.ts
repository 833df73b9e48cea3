/** A job that runs out of attempts holds its ordered lane. `checkers/guarantees/held-lanes` has the crash limit. */

import { describe, expect, it } from "vitest";
import {
  acrossQueues,
  copyQueues,
  type Handler,
  type JobOptions,
  type LimitsChange,
  type Queue,
  UnrecoverableError,
} from "../../../../src/index.ts";
import { prometheusMetrics } from "../../../../src/runtime/telemetry/prometheus.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";

const fail = () => Promise.reject(new Error("The database is down"));
const reject = () => Promise.reject(new UnrecoverableError("Rejected"));

/** A job named `head` runs `head` until `mend` is called. `done` lists the data of the jobs that completed. */
async function setup(head: Handler = fail, lanes: LimitsChange["lanes"] = { ordered: true }) {
  const world = openWorld({ checkedQueue: "q" });
  const queue = world.queue("q");
  await queue.setLimits({ lanes });
  const done: unknown[] = [];
  let isDown = true;
  const handler: Handler = async (job, context) => {
    if (job.name === "reject" && isDown) await reject();
    if (job.name === "head" && isDown) await head(job, context);
    done.push(job.data);
  };
  const worker = world.worker("q", handler, { attempts: 1, concurrency: 20 });
  const add = async (name: string, data: unknown, opts: JobOptions = {}) =>
    (await queue.add(name, data, { lane: "a", ...opts })).id;
  return {
    world,
    queue,
    worker,
    done,
    add,
    mend: () => (isDown = false),
    problem: async () => (await queue.getProblems()).find(({ code }) => code === "lane_held"),
    /** Adds a `head` and a job behind it, and lets both have their chance. */
    async pair(opts: JobOptions = {}) {
      const ids = { head: await add("head", 1, opts), next: await add("next", 2) };
      await world.advance("1m");
      return ids;
    },
  };
}

describe("which deaths hold a lane", () => {
  const child = { name: "head", queueName: "q", data: "child", opts: { lane: "a", attempts: 1 } };
  const callsChild: Handler = ({ data }, { step }) => (data === "child" ? fail() : step.call("c", child));
  const undone: Handler = (_, { step }) => step.run("a", () => {}, { undo: () => {} }).then(fail);
  it.each<[string, Handler, JobOptions, boolean]>([
    ["the last attempt", fail, { attempts: 2 }, true],
    ["a step's last attempt", (_, { step }) => step.run("a", fail, { attempts: 1 }), { attempts: 5 }, true],
    ["a child's last attempt that the workflow does not catch", callsChild, {}, true],
    ["an UnrecoverableError", reject, {}, false],
    ["an UnrecoverableError in a step", (_, { step }) => step.run("a", reject), {}, false],
    ["a workflow that was undone", undone, {}, false],
    ["a deadline", fail, { attempts: 9, backoff: "1h", deadline: "10s" }, false],
    ["a job that is not kept", fail, { removeOnFail: true }, false],
    ["a singleton job", fail, { lane: undefined, deduplication: { id: "a", policy: "singleton" } }, false],
  ])("%s", async (_, head, opts, holds) => {
    const { queue, done, pair } = await setup(head);
    await pair(opts);
    expect({ done, held: await queue.getHeldLaneCount() }).toEqual({ done: holds ? [] : [2], held: Number(holds) });
  });

  it.each<LimitsChange["lanes"]>([{ concurrency: 1 }, { ordered: true, onDead: "continue" }])(
    "not with %j",
    async (lanes) => {
      const { done, pair, problem } = await setup(fail, lanes);
      await pair();
      expect([done, await problem()]).toEqual([[2], undefined]);
    },
  );

  it("a lane that is ordered by itself", async () => {
    const { queue, done, pair } = await setup(fail, null);
    await queue.lane("a").ordered(true);
    await pair();
    expect(done).toEqual([]);
  });

  it("not that of a child, whose parent decides", async () => {
    const { queue, done, pair } = await setup(async ({ data }, { step }) => {
      if (data === "child") await fail();
      await step
        .call("c", { name: "head", queueName: "q", data: "child", opts: { lane: "a", attempts: 1 } })
        .catch(() => {});
    });
    await pair();
    expect([done, (await queue.getOverview()).counts.dead]).toEqual([[1, 2], 1]);
  });
});

describe("the end of a hold", () => {
  it.each<[string, (queue: Queue, id: string) => Promise<unknown>]>([
    ["cancel", (queue, id) => queue.cancel(id)],
    ["cancelJobs", (queue) => queue.cancelJobs({ name: "head" })],
    ["remove", (queue, id) => queue.remove(id)],
    ["removeJobs", (queue) => queue.removeJobs({ state: "dead" })],
    ["clean", (queue) => queue.clean({ state: "dead", olderThan: "1ms" })],
    ["onDead", (queue) => queue.setLimits({ lanes: { onDead: "continue" } })],
    ["no order for any lane", (queue) => queue.setLimits({ lanes: { ordered: false } })],
    ["no order for this lane", (queue) => queue.lane("a").ordered(false)],
    ["a higher limit", (queue) => queue.lane("a").limit(2)],
  ])("%s opens the lane at once", async (_, open) => {
    const { world, queue, done, pair } = await setup();
    await open(queue, (await pair()).head);
    expect(await queue.getHeldLaneCount()).toBe(0);
    await world.advance("10ms");
    expect(done).toEqual([2]);
  });

  it("an age ends it, and a count does not", async () => {
    const { world, queue, done, add, pair } = await setup();
    const { head } = await pair({ removeOnFail: { age: "1h" } });
    for (let at = 0; at < 5; at++) await add("reject", at, { lane: "b", removeOnFail: 1 });
    await world.advance("50m");
    expect([done, await queue.getState(head)]).toEqual([[], "dead"]);
    await world.advance("11m");
    expect([done, await queue.getHeldLaneCount()]).toEqual([[2], 0]);
  });

  it("a retried holder goes before a more urgent job, and holds again if it dies again", async () => {
    const { world, queue, done, add, pair, mend } = await setup();
    const { head } = await pair();
    await queue.retry(head);
    await world.advance("1m");
    expect(done).toEqual([]);
    await queue.remove(head);
    const late = await add("head", 3, { priority: 5 });
    await world.advance("1m");
    await add("next", 4);
    mend();
    await queue.retry(late);
    await world.advance("1s");
    expect(done).toEqual([2, 3, 4]);
  });

  it("other retried jobs go first too, the oldest first", async () => {
    const { world, queue, done, add, mend } = await setup();
    const ids = [await add("reject", 1), await add("reject", 2)];
    await world.advance("1s");
    await queue.lane("a").pause();
    await add("next", 3);
    mend();
    for (const id of ids.toReversed()) await queue.retry(id);
    await queue.lane("a").resume();
    await world.advance("1s");
    expect(done).toEqual([1, 2, 3]);
  });

  describe("with an older dead job", () => {
    async function rejectedAndHolder(opts: JobOptions = {}) {
      const context = await setup();
      const older = await context.add("reject", 0);
      return { ...context, older, ...(await context.pair(opts)) };
    }

    it.each(["in bulk", "oldest first", "holder first"])("which is retried %s, that job runs first", async (how) => {
      const { world, queue, done, mend, older, head } = await rejectedAndHolder();
      await queue.lane("a").pause();
      mend();
      if (how === "in bulk") await queue.retryJobs({});
      else for (const id of how === "oldest first" ? [older, head] : [head, older]) await queue.retry(id);
      await queue.lane("a").resume();
      await world.advance("1s");
      expect(done).toEqual([0, 1, 2]);
    });

    it("the holder does not pass that job if it runs out of attempts", async () => {
      const runs: unknown[] = [];
      const { world, queue, add, pair } = await setup(({ data }) => (runs.push(data) === 1 ? reject() : fail()));
      await add("head", 0);
      await pair();
      await queue.retryJobs({});
      await world.advance("1m");
      expect(runs).toEqual([0, 1, 0]);
    });

    it("a holder with a deduplication ID stays first, ahead of any newer data", async () => {
      const opts = { deduplication: { id: "page", replace: true } };
      const { world, queue, done, mend, older, head } = await rejectedAndHolder(opts);
      await queue.lane("a").pause();
      mend();
      for (const id of [older, head]) await queue.retry(id);
      await queue.lane("a").resume();
      await world.advance("1s");
      expect(done).toEqual([1, 0, 2]);
    });
  });

  it("a job that replaces the holder runs in its place", async () => {
    const { world, done, add, pair } = await setup();
    await pair({ jobId: "event-1" });
    await add("next", 1, { jobId: "event-1", replaceFinished: true });
    await world.advance("1s");
    expect(done).toEqual([1, 2]);
  });

  it("erasing the tenant or the queue leaves no hold", async () => {
    const { world, queue, pair } = await setup();
    await pair();
    expect((await acrossQueues({ lane: "a" }, { connection: world.connection }).erase()).jobs).toBe(2);
    expect(await queue.getHeldLaneCount()).toBe(0);
    await pair();
    await queue.obliterate({ force: true });
    expect(await queue.getHeldLaneCount()).toBe(0);
  });
});

describe("what an operator sees", () => {
  it("explain, the problem and the metric name the hold, and the doctor finds no damage", async () => {
    const { queue, pair, problem } = await setup();
    const { head, next } = await pair();
    expect((await queue.explain(next)).reasons).toEqual([{ kind: "lane-held", lane: "a", id: head, isDead: true }]);
    expect(await problem()).toMatchObject({
      jobId: head,
      message: expect.stringContaining('A dead job holds 1 ordered lane: "a" (1 waiting).'),
    });
    expect((await queue.getProblems({ maxWait: "1s" })).map(({ code }) => code)).not.toContain("long_wait");
    expect((await queue.doctor({ repair: true })).findings).toEqual([]);
    const metrics = prometheusMetrics({ queues: [queue] });
    expect(await metrics.text().finally(() => metrics.stop())).toContain('echomq_queue_held_lanes{queue="q"} 1');
  });

  it("every held lane is counted, those in which jobs wait come first, and onDead opens all", async () => {
    const { world, queue, done, add, problem } = await setup();
    await queue.addBulk(Array.from({ length: 250 }, (_, at) => ({ name: "head", data: at, opts: { lane: `l${at}` } })));
    await world.advance("1s");
    await add("next", "late", { lane: "l99" });
    await world.advance("1s");
    expect((await problem())?.message).toMatch(
      /^Dead jobs hold 250 ordered lanes: "l99" \(1 waiting\), .* and 247 more\./,
    );
    await queue.setLimits({ lanes: { onDead: "continue" } });
    expect([await queue.getHeldLaneCount(), (await queue.limits()).lanes]).toEqual([
      0,
      { ordered: true, onDead: "continue" },
    ]);
    await world.advance("10ms");
    expect(done).toEqual(["late"]);
  });

  it("a copy of the queue keeps the hold", async () => {
    const { world, queue, worker, pair } = await setup();
    const { head } = await pair();
    await worker.close();
    await queue.pause();
    const other = openWorld({ checkedQueue: "q" });
    await copyQueues(world.connection, other.connection);
    const copy = other.queue("q");
    await copy.resume();
    const done: unknown[] = [];
    other.worker("q", ({ data }) => void done.push(data));
    await other.advance("1m");
    expect(done).toEqual([]);
    await copy.retry(head);
    await other.advance("1s");
    expect(done).toEqual([1, 2]);
  });

  it("another word for onDead is refused", async () => {
    const { queue } = await setup();
    await expect(queue.setLimits({ lanes: { onDead: "skip" as "hold" } })).rejects.toMatchObject({
      code: "invalid_option",
    });
  });
});
