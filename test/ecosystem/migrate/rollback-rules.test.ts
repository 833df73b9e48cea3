/** What a rollback moves, keeps and reports (docs/operate/migrating-from-bullmq.md). */

import { type FlowJob, Job } from "bullmq";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Queue as EchoQueue } from "../../../src/index.ts";
import { reportLeftOnEchoMQ } from "../../../src/integrations/bullmq/migration/left-queues.ts";
import { codeOf } from "../../support/errors.ts";
import { failCalls } from "../../support/fail-calls.ts";
import { take } from "../bullmq/application.ts";
import { complete, fail, HOUR, NOW } from "../bullmq/virtual-application.ts";
import { EARLIER, type Sides, saying, stopAt, virtualSides } from "./virtual-sides.ts";

const node = (jobId: string, opts = {}, queueName = "main") => ({ name: jobId, queueName, opts: { jobId, ...opts } });
const flow = (children: FlowJob[]) => ({ ...node("root"), children });

/** Earlier releases of BullMQ accept the name of one of a queue's own keys as a job's ID. */
function allowReservedIds(): void {
  const validate = vi.spyOn(Job.prototype, "validateOptions").mockReturnValue();
  onTestFinished(() => validate.mockRestore());
}

describe("jobs from EchoMQ", () => {
  it("wait behind BullMQ's own, in their order and with their times", async () => {
    const { old, add, app, clock, rollBack, from } = await virtualSides();
    await Promise.all([old.add("own"), old.add("own-urgent", "prioritized", { priority: 1 }, 2 ** 32 + 5)]);
    await old.command("SET", "pc", 5);
    await add("good bad");
    const worker = app.worker();
    await complete(await take(worker));
    clock.shift(1);
    await fail(await take(worker));
    await add("z y");
    await add("low", { priority: 2 });
    await add("x w", { priority: 1 });
    await add("v u", { delay: 9 });
    const jobs = { waiting: 2, prioritized: 3, delayed: 2, failed: 1, completed: 1 };
    const queue = { source: "bull:main", queue: "main", jobs, schedulers: 0, deduplicationKeys: 0, isPaused: false };
    expect(await rollBack()).toEqual({
      outcome: "rolled-back",
      queues: [{ ...queue, outdated: 0, kept: 2, renumbered: 0 }],
      problems: [],
      notes: saying("job own: only BullMQ has it", "job own-urgent: only BullMQ has it"),
    });
    const lists = await Promise.all(["wait", "prioritized", "delayed"].map(old.listed));
    expect(lists).toEqual(["own z y", "own-urgent x w low", "v u"]);
    const fresh = { name: "z", data: "{}", timestamp: `${NOW + 1}`, delay: "0", priority: "0" };
    expect(await old.hash("z")).toEqual({ ...fresh, opts: '{"attempts":0,"jobId":"z"}' });
    const ends = [old.command("ZSCORE", "completed", "good"), old.command("HGET", "bad", "finishedOn")];
    expect(await Promise.all(ends)).toEqual([`${NOW}`, `${NOW + 1}`]);
    const last = Number(await old.command("ZSCORE", "prioritized", "low")) - 2 * 2 ** 32;
    expect([await old.command("GET", "pc"), await old.command("GET", "id")]).toEqual([`${last}`, "9"]);
    expect(await from.command(["EXISTS", "bull:main:marker"])).toBe(1);
  });

  it("get a new ID if BullMQ has a key or a job with theirs", async () => {
    const { old, add, rollBack } = await virtualSides();
    await Promise.all([old.add("same", "completed", { timestamp: NOW }), old.command("SET", "text", "x")]);
    allowReservedIds();
    await add("delayed meta same text");
    const { notes, queues } = await rollBack();
    expect(queues).toMatchObject([{ renumbered: 4, kept: 1 }]);
    expect(notes).toEqual(
      saying(
        "job same: each side has a different job",
        "job delayed: it gets the ID 5",
        "job meta",
        "job same",
        "job text",
      ),
    );
    expect([await old.command("LLEN", "wait"), await old.hash("5")]).toMatchObject([
      4,
      { name: "delayed", opts: '{"attempts":0}' },
    ]);
  });

  it.each(["de:a:b", "dn:a:b", "metrics:failed:data"])("get a new ID instead of %s, a key to come", async (id) => {
    const { old, add, rollBack } = await virtualSides();
    allowReservedIds();
    await add(id);
    expect(await rollBack()).toMatchObject({ queues: [{ renumbered: 1 }] });
    expect(await old.command("EXISTS", id)).toBe(0);
  });

  it("of a crashed worker go first once their locks have expired, and a held duplicate waits too", async () => {
    const { old, add, app, clock, rollBack } = await virtualSides();
    const deduplication = { id: "d", keepLastIfActive: true };
    await add("crashed", { priority: 5, deduplication });
    await take(app.worker());
    await add("held", { deduplication });
    await add("waits");
    clock.shift(29_999);
    expect([await rollBack().catch(codeOf), await old.hash("meta")]).toEqual(["jobs_active", {}]);
    clock.shift(1);
    const notes = saying("job crashed: its worker has stopped", "job held: keepLastIfActive held it back");
    expect(await rollBack()).toMatchObject({ problems: [], notes });
    expect([await old.listed("wait"), await app.queue.getJobs()]).toEqual(["crashed waits held", []]);
  });

  it("stay if they use EchoMQ's own API or steps, together with the queue's limits", async () => {
    const { old, add, app, engine, queue, stored, rollBack } = await virtualSides();
    const own = app.own(new EchoQueue("main", { connection: engine }));
    await add("finished");
    await own.add("ran", {}, { removeOnComplete: false });
    const worker = app.worker();
    for (let left = 2; left > 0; left--) await complete(await take(worker));
    await add("stepped moves");
    for (const id of ["finished", "stepped"])
      await stored("HSET", `job:${String(await stored("GET", `de:%id:${id}`))}:steps`, "a", 1);
    await own.add("mine", {}, { jobId: "mine" });
    await own.add("laned", {}, { lane: "tenant" });
    await Promise.all([stored("ZADD", "repeat", NOW + HOUR, "a"), stored("ZADD", "cron", NOW + HOUR, "b")]);
    await queue.setGlobalConcurrency(2);
    const problems = saying(
      "job stepped: BullMQ cannot keep its steps",
      "job mine: it was added with",
      "jobs in lanes: 1 added",
      "EchoMQ schedulers: 2 added",
    );
    expect(await rollBack()).toMatchObject({ queues: [{ jobs: { waiting: 1, completed: 1 } }], problems });
    expect([await old.listed("wait"), await old.listed("completed")]).toEqual(["moves", "finished"]);
    expect([await queue.getWaitingCount(), await queue.getGlobalConcurrency(), await queue.isPaused()]).toEqual([
      2,
      2,
      false,
    ]);
    expect(await rollBack()).toMatchObject({ outcome: "already-rolled-back", problems });
  });

  it("take their deduplication keys along, unless BullMQ has the key", async () => {
    const { old, add, app, queue, rollBack } = await virtualSides();
    await add("gone", { deduplication: { id: "timed", ttl: 700 }, removeOnComplete: true });
    await complete(await take(app.worker()));
    allowReservedIds();
    await add("meta", { deduplication: { id: "{held}" } });
    await add("second", { deduplication: { id: "taken" } });
    await old.command("SET", "de:taken", "own");
    expect(await rollBack()).toMatchObject({ queues: [{ deduplicationKeys: 3 }] });
    const read = async (id: string) => [await old.command("GET", `de:${id}`), await old.command("PTTL", `de:${id}`)];
    expect(await Promise.all(["timed", "{held}", "taken"].map(read))).toEqual([
      ["gone", 700],
      ["4", -1],
      ["own", -1],
    ]);
    expect([await old.command("HGET", "4", "deid"), await queue.getDeduplicationJobId("timed")]).toEqual([
      "{held}",
      null,
    ]);
  });
});

describe("flows", () => {
  it("keep the outcome of each child, and a removed child's key names no stranger", async () => {
    const { old, app, rollBack } = await virtualSides();
    const gone = ["gone", "taken"].map((id) => node(id, { removeOnComplete: true }));
    const failing = [
      node("ignored", { ignoreDependencyOnFailure: true }),
      node("fatal", { failParentOnFailure: true }),
    ];
    await app.flows.add(flow([...gone, ...failing, node("open", {}, "other")]));
    const worker = app.worker();
    for (const finish of [complete, complete, fail, fail]) await finish(await take(worker));
    await old.add("taken");
    expect(await rollBack({ names: ["main"] }).catch(codeOf)).toBe("split_flow");
    expect(await rollBack({ names: ["other"] }).catch(codeOf)).toBe("split_flow");
    await rollBack();
    expect(Object.entries(await old.hash("root:processed")).sort()).toEqual([
      [expect.stringMatching(/^bull:main:JOB/), '"done"'],
      ["bull:main:gone", '"done"'],
    ]);
    const sides = [
      old.hash("root:failed"),
      old.listed("root:unsuccessful"),
      old.command("SMEMBERS", "root:dependencies"),
    ];
    expect(await Promise.all(sides)).toEqual([{ "bull:main:ignored": "no" }, "bull:main:fatal", ["bull:other:open"]]);
  });

  it("whose producer crashed never start", async () => {
    const { old, backend, rollBack, stored, app } = await virtualSides();
    await app.flows.add(flow([node("a")]));
    const row = `job:${String(await stored("GET", "de:%id:root"))}`;
    await Promise.all([
      stored("HSET", `${row}:children`, "JOB00000000000", "wt\0"),
      stored("INCR", `${row}:dependencies`),
    ]);
    expect(await backend.getDependencyCounts("root", ["unprocessed"])).toEqual([1]);
    await rollBack();
    expect(await old.command("SCARD", "root:dependencies")).toBe(2);
  });

  it("wait until their results have reached the parents", async () => {
    const { add, engine, stored, rollBack } = await virtualSides();
    await add("a");
    await stored("RPUSH", "flow:outbox", "result");
    const act = engine.act.bind(engine);
    engine.act = (command, keys, args) => (command === "FCLEAR" ? Promise.resolve(0) : act(command, keys, args));
    await expect(rollBack()).rejects.toThrow("undelivered results");
  });
});

describe("an interrupted rollback", () => {
  it.each(["clearing", "linking", "removing"] as const)("while %s is completed by a rerun", async (phase) => {
    const { old, app, queue, migrate, rollBack, from } = await virtualSides();
    await Promise.all([
      old.add("ran"),
      old.add("waits"),
      old.command("RPUSH", "waits:logs", "x"),
      old.schedule(NOW + HOUR),
    ]);
    await migrate();
    await complete(await take(app.worker()));
    allowReservedIds();
    await app.flows.add(flow([node("meta")]));
    await expect(rollBack(stopAt(phase))).rejects.toThrow("interrupted");
    expect([await queue.isPaused(), await old.command("HEXISTS", "meta", "paused")]).toEqual([true, 1]);
    expect(await rollBack()).toMatchObject({ outcome: "rolled-back", queues: [{ isPaused: false }], problems: [] });
    const lists = ["wait", "completed", "waiting-children", "delayed", "repeat"].map(old.listed);
    expect(await Promise.all(lists)).toEqual(["waits 6", "ran", "root", `repeat:s:${NOW + HOUR}`, "s"]);
    const links = [
      old.command("SMEMBERS", "root:dependencies"),
      old.command("HGET", "6", "parentKey"),
      old.command("LLEN", "waits:logs"),
    ];
    expect(await Promise.all(links)).toEqual([["bull:main:6"], "bull:main:root", 1]);
    expect([await queue.getJobs(), await queue.getJobSchedulersCount(), await queue.isPaused()]).toEqual([
      [],
      0,
      false,
    ]);
    expect(await from.command(["KEYS", "*echomq*"])).toEqual([]);
  });

  it("leaves on EchoMQ whatever BullMQ does not have as it is now", async () => {
    const { old, add, queue, listed, rollBack, from } = await virtualSides();
    const [changed] = await add("changed lost replaced moved");
    await queue.upsertJobScheduler("s", { every: HOUR, startDate: NOW + HOUR });
    const onProgress = (phase: string) => void (phase === "copying" && old.command("DEL", "repeat"));
    const recover = failCalls(from, "command", { error: new Error("killed"), only: ([name]) => name === "HSCAN" });
    await expect(rollBack({ onProgress })).rejects.toThrow("killed");
    recover();
    await Promise.all([
      changed!.updateData({ n: 1 }),
      old.remove("lost"),
      old.set("replaced", { timestamp: 1 }),
      add("late"),
    ]);
    const { problems } = await rollBack();
    const left = ["changed", "lost", "replaced", "late"];
    expect(problems).toEqual(saying(...left.map((id) => `job ${id}: it was added or changed during the rollback`)));
    expect([await listed("waiting"), await queue.getJobSchedulersCount()]).toEqual([left.join(" "), 1]);
  });

  it.each(["checking", "clearing", "copying"])("stops after %s if another command has taken over", async (wanted) => {
    const { old, migrate, rollBack, queue } = await virtualSides();
    await Promise.all([old.add("a"), old.add("b", "delayed")]);
    await migrate();
    const onProgress = (phase: string) => void (phase === wanted && old.command("SET", "echomq:owner", "other"));
    await expect(rollBack({ onProgress })).rejects.toThrow("Another command has taken over");
    expect([await queue.count(), await old.listed("delayed")]).toEqual([2, wanted === "checking" ? "b" : ""]);
  });
});

describe("after a migration that did not finish", () => {
  async function setup() {
    const sides = await virtualSides();
    await Promise.all([sides.old.add("a"), sides.old.add("b"), sides.old.set("meta", { concurrency: 2 })]);
    await expect(sides.migrate(stopAt("copying"))).rejects.toThrow("interrupted");
    return sides;
  }

  it("keeps the originals and their limits, drops spent copies, and moves new jobs", async () => {
    const { old, add, queue, preview, rollBack } = await setup();
    await Promise.all([old.remove("a"), add("new")]);
    const expected = {
      queues: [{ outdated: 0, kept: 1, isPaused: false }],
      problems: [],
      notes: saying("job a: BullMQ has finished"),
    };
    expect([await preview(), await queue.count()]).toMatchObject([expected, 3]);
    expect(await rollBack()).toMatchObject(expected);
    expect([await old.listed("wait"), await queue.count(), await old.command("HGET", "meta", "concurrency")]).toEqual([
      "b new",
      0,
      "2",
    ]);
  });

  it("moves the copies back if BullMQ has lost the whole queue", async () => {
    const { old, from, rollBack } = await setup();
    await from.command(["FLUSHALL"]);
    expect([await rollBack(), await old.listed("wait")]).toMatchObject([{ problems: [], notes: [] }, "a b"]);
  });

  it.each([
    [false, ["job a: it may have run on EchoMQ", "the queue stays paused, because 1 of"]],
    [true, []],
  ])("reports an original whose copy has run, unless it has finished too (%s)", async (isFinished, parts) => {
    const { old, app, queue, rollBack } = await setup();
    await queue.resume();
    await complete(await take(app.worker()));
    if (isFinished) await old.complete("a");
    expect(await rollBack()).toMatchObject({
      queues: [{ kept: 2, isPaused: !isFinished }],
      problems: saying(...parts),
    });
  });
});

describe("after the old version has used the originals", () => {
  const ORPHANED = ["job a: it may have run on BullMQ", "the queue stays paused, because 1 of"];

  it.each<[string, (sides: Sides) => Promise<unknown>, string[], string]>([
    ["has run a job and kept it", ({ old }) => old.complete("a"), [], "b"],
    ["has run a job and removed it", ({ old }) => old.remove("a"), ORPHANED, "a b"],
    ["has given the ID to a new job", ({ old }) => old.set("a", { timestamp: NOW }), ORPHANED, "a 3 b"],
    ["has deleted its data", ({ from }) => from.command(["FLUSHALL"]), [], "a b"],
    [
      "has removed a job that completed on EchoMQ",
      ({ old, app }) => Promise.all([old.remove("a"), take(app.worker()).then((job) => complete(job))]),
      [],
      "b",
    ],
    [
      "has removed a job that failed on EchoMQ",
      ({ old, app }) => Promise.all([old.remove("a"), take(app.worker()).then((job) => fail(job))]),
      [],
      "b",
    ],
    [
      "has run a job that EchoMQ no longer has",
      ({ old, queue }) => Promise.all([old.complete("a"), queue.remove("a")]),
      [],
      "b",
    ],
    [
      "has changed a job, and EchoMQ has a new one",
      ({ old, add }) => Promise.all([old.set("a", { progress: 1 }), add("c")]),
      [],
      "a b c",
    ],
  ])("and %s, the rollback reports only what may have run", async (_title, change, parts, waiting) => {
    const sides = await virtualSides();
    const { old, migrate, preview, rollBack } = sides;
    await Promise.all([old.add("a"), old.add("b")]);
    await migrate();
    await change(sides);
    const queues = [{ isPaused: parts.length > 0 }];
    expect(await preview()).toMatchObject({ outcome: "dry-run", queues, problems: saying(...parts.slice(0, 1)) });
    expect(await rollBack()).toMatchObject({ queues, problems: saying(...parts) });
    expect([await old.listed("wait"), await old.command("HEXISTS", "meta", "paused")]).toEqual([
      waiting,
      parts.length / 2,
    ]);
  });

  it("a rerun still knows that a job may have run", async () => {
    const { old, migrate, rollBack } = await virtualSides();
    await Promise.all([old.add("a"), old.add("b")]);
    await migrate();
    await old.remove("a");
    await expect(rollBack(stopAt("copying"))).rejects.toThrow("interrupted");
    expect(await rollBack()).toMatchObject({ queues: [{ isPaused: true }], problems: saying(ORPHANED[1]!) });
  });

  it("a child that it has run waits again, because its parent from EchoMQ still waits for it", async () => {
    const { old, migrate, rollBack } = await virtualSides();
    await Promise.all([old.add("root", "waiting-children"), old.command("SADD", "root:dependencies", "bull:main:a")]);
    await old.add("a", "wait", { parent: '{"id":"root","queueKey":"bull:main"}' });
    await migrate();
    await old.complete("a");
    await rollBack();
    expect(await Promise.all(["wait", "completed", "waiting-children"].map(old.listed))).toEqual(["a", "", "root"]);
  });

  it("a job that has run on both sides keeps EchoMQ's result", async () => {
    const { old, app, migrate, rollBack } = await virtualSides();
    await old.add("a");
    await migrate();
    await old.complete("a");
    await complete(await take(app.worker()), "new");
    expect(await rollBack()).toMatchObject({ queues: [{ outdated: 1, kept: 0 }], problems: [] });
    expect(await old.command("HGET", "a", "returnvalue")).toBe('"new"');
  });

  it.each<[string, (old: Sides["old"]) => Promise<unknown>, string[], string | null]>([
    [
      "promoted",
      (old) => Promise.all([old.command("ZREM", "delayed", "a"), old.command("LPUSH", "wait", "a")]),
      ["", ""],
      null,
    ],
    ["replaced", (old) => old.set("a", { timestamp: NOW }), ["", "a"], "a"],
    ["robbed of its deduplication key", (old) => old.command("SET", "de:d", "other"), ["", ""], "other"],
  ])(
    "an outdated job that is %s after the check is deleted only if it is the same job",
    async (_title, change, lists, holder) => {
      const { old, queue, migrate, rollBack } = await virtualSides();
      await Promise.all([old.add("a", "delayed", { deid: "d" }), old.command("SET", "de:d", "a")]);
      await migrate();
      await queue.remove("a");
      await rollBack({ onProgress: (phase, jobs) => void (phase === "checking" && jobs > 0 && change(old)) });
      expect([await Promise.all(["wait", "delayed"].map(old.listed)), await old.command("GET", "de:d")]).toEqual([
        lists,
        holder,
      ]);
    },
  );
});

describe("schedulers", () => {
  const runAt = (ms: number) => `repeat:s:${NOW + ms}`;
  const REPLACES = "scheduler s: EchoMQ's version replaces";

  it.each([
    ["in the future", 1, "has not run", [], [runAt(0)]],
    ["due", 0, "has the same run", [], [runAt(0)]],
    ["overdue", -1, "has not run", [], [runAt(-1), runAt(0)]],
    ["overdue", -1, "has run since", ["it may have run on EchoMQ", "stays paused"], [runAt(-1), runAt(HOUR)]],
  ])(
    "on both sides, with BullMQ's run %s (%i ms) while EchoMQ %s, continue as EchoMQ's",
    async (_title, dueMs, ours, parts, runs) => {
      const { old, app, queue, rollBack } = await virtualSides();
      await old.schedule(NOW + dueMs);
      await queue.upsertJobScheduler("s", { every: HOUR }, { name: "new", opts: { keepLogs: 3 } });
      if (ours === "has run since") await complete(await take(app.worker()));
      const { problems, notes } = await rollBack();
      expect([problems, notes.at(-1)]).toEqual([saying(...parts), expect.stringContaining(REPLACES)]);
      expect(`${await old.listed("delayed")} ${await old.listed("wait")}`.trim()).toBe(runs.join(" "));
      expect(await old.hash("repeat:s")).toMatchObject({ name: "new", opts: '{"kl":3}' });
    },
  );

  it("that only BullMQ has stay, as do its limits and metrics without a migration", async () => {
    const { old, add, app, rollBack } = await virtualSides();
    await Promise.all([
      old.schedule(NOW + 1),
      old.set("meta", { concurrency: 2 }),
      old.set("metrics:completed", { count: 9 }),
    ]);
    await add("a");
    await complete(await take(app.worker(null, { metrics: { maxDataPoints: 1 } })));
    expect(await rollBack()).toMatchObject({
      problems: [],
      notes: saying("only BullMQ has it", "BullMQ's version stays"),
    });
    const kept = [old.listed("delayed"), old.command("HGET", "meta", "concurrency"), old.hash("metrics:completed")];
    expect(await Promise.all(kept)).toEqual([runAt(1), "2", { count: "9" }]);
  });

  it("that an old worker has advanced continue as BullMQ's", async () => {
    const { old, queue, migrate, rollBack } = await virtualSides();
    await old.schedule(NOW);
    await migrate();
    await Promise.all([old.complete(runAt(0)), old.schedule(NOW + HOUR, { timestamp: NOW })]);
    expect(await rollBack()).toMatchObject({ problems: [], notes: saying(`job ${runAt(HOUR)}: only BullMQ has it`) });
    const state = [old.listed("delayed"), old.listed("completed"), old.command("ZSCORE", "repeat", "s"), queue.count()];
    expect(await Promise.all(state)).toEqual([runAt(HOUR), runAt(0), `${NOW + HOUR}`, 0]);
  });

  it.each([
    [1, []],
    [0, ["it may have run on BullMQ", "stays paused"]],
  ])("whose run in %i ms BullMQ has removed are reported only if it was due", async (dueMs, parts) => {
    const { old, migrate, rollBack } = await virtualSides();
    await old.schedule(NOW + dueMs, { timestamp: EARLIER });
    await migrate();
    await old.remove(runAt(dueMs));
    expect(await rollBack()).toMatchObject({ problems: saying(...parts) });
  });

  it.each([
    [{}, complete, true],
    [{ limit: 2 }, fail, true],
    [{ limit: 1 }, complete, false],
    [{ endDate: NOW + 2 }, complete, true],
    [{ endDate: NOW + 1 }, complete, false],
  ])("with %j and no next run are reported unless they have ended", async (repeat, finish, isReported) => {
    const { queue, backend, clock, rollBack } = await virtualSides();
    await queue.upsertJobScheduler("s", { every: HOUR, ...repeat });
    await backend.moveToActive("token");
    await finish((await queue.getJob(runAt(0)))!);
    clock.shift(1);
    expect(await rollBack()).toMatchObject({ problems: isReported ? saying("scheduler s: it has no next run") : [] });
  });

  it("with the key of an old repeatable job are reported", async () => {
    const { queue, rollBack } = await virtualSides();
    for (const id of ["n::::5000", "other::::5000", "n:x"])
      await queue.upsertJobScheduler(id, { every: 5000 }, { name: "n" });
    expect(await rollBack()).toMatchObject({
      queues: [{ schedulers: 3 }],
      problems: saying("scheduler n::::5000: it stops"),
    });
  });
});

describe("settings", () => {
  it("move with the rate window and the metrics, and leave nothing on EchoMQ", async () => {
    const { old, add, app, queue, clock, migrate, rollBack } = await virtualSides();
    await Promise.all([old.add("a"), old.set("meta", { concurrency: 2 }), old.set("metrics:completed", { count: 5 })]);
    await old.command("RPUSH", "metrics:completed:data", 5);
    await migrate();
    await add("b");
    const worker = app.worker(null, { metrics: { maxDataPoints: 2 } });
    await complete(await take(worker));
    clock.shift(60_000);
    await complete(await take(worker));
    const { meta, data } = await queue.getMetrics("completed");
    await Promise.all([queue.setGlobalConcurrency(3), queue.setGlobalRateLimit(4, 500), queue.rateLimit(700)]);
    expect(await rollBack()).toMatchObject({ notes: saying("setting concurrency: it changes from 2 to 3") });
    expect(await old.hash("meta")).toMatchObject({ concurrency: "3", max: "4", duration: "500" });
    expect(await old.hash("metrics:completed")).toEqual({ count: "7", prevTS: `${meta.prevTS}`, prevCount: "6" });
    const moved = [old.command("LRANGE", "metrics:completed:data", 0, -1), old.command("PTTL", "limiter")];
    expect(await Promise.all(moved)).toEqual([data.map(String), 700]);
    const left = [
      queue.getGlobalConcurrency(),
      queue.getGlobalRateLimit(),
      queue.getRateLimitTtl(),
      queue.getMetrics("completed"),
    ];
    expect(await Promise.all(left)).toMatchObject([null, null, -2, { meta: { count: 0 }, data: [] }]);
  });

  it.each([
    ["neither side", "bullmq:5.1.0", ["own a", ""]],
    ["EchoMQ", "bullmq:6.0.0", ["own a", ""]],
    ["EchoMQ", "bullmq:5.1.0", ["", "own a"]],
    ["BullMQ", "", ["", "own a"]],
  ])("a pause on %s with %j puts the jobs in the lists wait and paused as %j", async (side, version, lists) => {
    const { old, add, queue, rollBack } = await virtualSides();
    await Promise.all([old.add("own", side === "BullMQ" ? "paused" : "wait"), add("a"), old.set("meta", { version })]);
    if (side === "EchoMQ") await queue.pause();
    if (side === "BullMQ") await Promise.all([old.set("meta", { paused: 1 }), old.command("HDEL", "meta", "version")]);
    const isPaused = side !== "neither side";
    expect(await rollBack()).toMatchObject({ queues: [{ isPaused }] });
    expect(await Promise.all(["wait", "paused"].map(old.listed))).toEqual(lists);
    expect([await old.command("HEXISTS", "meta", "paused"), await queue.isPaused()]).toEqual([Number(isPaused), false]);
  });

  it("a pause from before the migration does not come back once the queue was resumed", async () => {
    const { old, queue, migrate, rollBack } = await virtualSides();
    await Promise.all([old.add("a", "paused"), old.set("meta", { paused: 1 })]);
    await migrate();
    await queue.resume();
    expect([await rollBack(), await old.listed("wait")]).toMatchObject([{ queues: [{ isPaused: false }] }, "a"]);
  });

  it.each<[string, (sides: Sides) => Promise<unknown>, string]>([
    ["nothing", async () => undefined, "already-rolled-back"],
    ["only a limit", ({ queue }) => queue.setGlobalConcurrency(1), "rolled-back"],
    ["only a pause", ({ queue }) => queue.pause(), "rolled-back"],
    ["only an ID counter", ({ add, queue }) => add("a").then(() => queue.drain()), "rolled-back"],
    ["only a deduplication key", ({ stored }) => stored("SET", "de:d", "JOB0NgWEfAEJfs", "PX", 9), "rolled-back"],
  ])("a queue with %s is moved at most once", async (_title, change, outcome) => {
    const sides = await virtualSides();
    await change(sides);
    expect([(await sides.rollBack()).outcome, (await sides.rollBack()).outcome]).toEqual([
      outcome,
      "already-rolled-back",
    ]);
  });
});

it.each([
  [[], "problems"],
  [["main"], "notes"],
])("with the names %j, a queue of another prefix that has jobs is among the %s", async (names, list) => {
  const { app, add, run } = await virtualSides();
  await Promise.all([add("a"), app.flows.add({ ...node("a"), prefix: "shop" })]);
  await app.queue.getBackend().forQueue("empty", "shop").setQueueMeta({ "opts.maxLenEvents": 100 });
  const result = await run((session, observer) => reportLeftOnEchoMQ(session, { names }, observer).then(() => ({})));
  expect(result).toEqual({ problems: [], notes: [], [list]: saying("shop:main: setting prefix: its jobs stay") });
});
