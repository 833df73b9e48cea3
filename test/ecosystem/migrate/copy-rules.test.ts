/** What a migration copies, reports and rejects (docs/operate/migrating-from-bullmq.md). */

import { describe, expect, it, vi } from "vitest";
import type { Engine } from "../../../src/core/engine/engine.ts";
import { PRIORITY_MAX } from "../../../src/core/support/defaults.ts";
import { assertNoWorkers } from "../../../src/integrations/bullmq/migration/old-workers.ts";
import { assertFound, type Selection, selectQueues } from "../../../src/integrations/bullmq/migration/selection.ts";
import { countJobs, storedOptionsOf } from "../../../src/integrations/bullmq/migration/source-jobs.ts";
import { SourceQueue } from "../../../src/integrations/bullmq/migration/source-queue.ts";
import { migrateAtStartup } from "../../../src/integrations/bullmq/migration/startup-migration.ts";
import { EchoMQError } from "../../../src/protocol/errors.ts";
import { codeOf } from "../../support/errors.ts";
import { failCalls } from "../../support/fail-calls.ts";
import { take } from "../bullmq/application.ts";
import { complete, HOUR, NOW } from "../bullmq/virtual-application.ts";
import { EARLIER, type Sides, saying, stopAt, virtualSides } from "./virtual-sides.ts";

const under = (id: string, queueKey = "bull:main") => ({ parent: JSON.stringify({ id, queueKey }) });

describe("jobs", () => {
  it("that cannot be read are reported, and the rest is copied", async () => {
    const { old, migrate, listed, from } = await virtualSides();
    const damaged = [
      [{ timestamp: "soon" }, "its timestamp field is not a number"],
      [{ opts: "7" }, "its opts field is not an object"],
      [{ progress: "{" }, "its progress field is not valid JSON"],
      [{ parent: '{"id":"1"}' }, "its parent field has no ID or queue"],
      [{ parent: '{"queueKey":"bull:main"}' }, "its parent field has no ID or queue"],
      [{ parent: "null" }, "its parent field has no ID or queue"],
      [{ priority: PRIORITY_MAX + 1 }, "its priority 2097153 is above 2097152"],
    ] as const;
    for (const [at, [fields]] of damaged.entries()) await old.add(`bad${at}`, "prioritized", fields);
    await old.add("lowest", "prioritized", { priority: PRIORITY_MAX });
    for (const id of ["nameless", "empty", "text", "JOB0NgWEfAEJfs"]) await old.add(id);
    await Promise.all([old.command("HDEL", "nameless", "name"), old.command("HDEL", "empty", "data")]);
    await old.command("SET", "text", "x");
    const { outcome, problems } = await migrate();
    const reasons = damaged.map(([, reason], at) => `bull:main: job bad${at}: ${reason}`);
    expect(problems.sort()).toEqual(saying("looks like a generated ID", ...reasons, "job text: WRONGTYPE"));
    expect([outcome, await listed("waiting"), await listed("prioritized")]).toEqual([
      "migrated",
      "nameless empty",
      "lowest",
    ]);
    expect(await countJobs(new SourceQueue(from, "bull:main"))).toBe(12);
  });

  it("are not skipped if reading them fails for another reason", async () => {
    const { old, migrate, from } = await virtualSides();
    await old.add("a");
    failCalls(from, "command", {
      error: new EchoMQError("timeout", "silent"),
      only: ([, key]) => key === "bull:main:a",
    });
    await expect(migrate()).rejects.toMatchObject({ code: "timeout" });
  });

  it("keep every field, there and back", async () => {
    const { old, migrate, rollBack, backend } = await virtualSides();
    const same = {
      name: "n",
      data: '{"x":1}',
      delay: 7,
      priority: 3,
      processedOn: 5,
      failedReason: "no",
      stacktrace: "[]",
    };
    const opts = { attempts: 5, keepLogs: 3, telemetry: { metadata: "trace", omitContext: false } };
    const stored = {
      opts: '{"attempts":5,"kl":3,"tm":"trace","omc":false}',
      progress: '{"p":1}',
      pb: "w",
      defa: "doom",
    };
    await old.add("a", "delayed", { ...same, ...stored, atm: 2, ats: 4, stc: 1 }, NOW + 5000);
    const original = await old.hash("a");
    expect(await migrate()).toMatchObject({ outcome: "migrated", problems: [], notes: [] });
    expect(await backend.getJobData("a")).toEqual({
      ...same,
      id: "a",
      opts,
      timestamp: EARLIER,
      progress: { p: 1 },
      processedBy: "w",
      deferredFailure: "doom",
      attemptsMade: 2,
      attemptsStarted: 4,
      stalledCounter: 1,
    });
    await rollBack();
    expect([await old.hash("a"), await old.command("ZSCORE", "delayed", "a")]).toEqual([
      original,
      `${(NOW + 5000) * 4096}`,
    ]);
  });

  it.each([
    ['{"tm":"t"}', { telemetry: { metadata: "t" } }],
    ['{"omc":true}', { telemetry: { omitContext: true } }],
  ])("keep the options %s, and the attempts of older versions", async (text, opts) => {
    const { old, migrate, backend } = await virtualSides();
    await old.add("a", "wait", { opts: text, attemptsMade: 2, stc: 1 });
    await migrate();
    expect(await backend.getJobData("a")).toMatchObject({ opts, attemptsMade: 2, attemptsStarted: 3 });
    expect(storedOptionsOf(opts)).toBe(text);
  });

  it("of a crashed worker go first, and those in a waiting list lose their priority", async () => {
    const { old, migrate, listed } = await virtualSides();
    await old.add("requeued", "wait", { priority: 5, opts: '{"priority":5}' });
    await old.add("plain", "wait", { opts: '{"priority":0}' });
    await old.command("LPUSH", "wait", "0:0");
    await old.add("held", "paused");
    for (const id of ["crashed", "locked"]) await old.add(id, "active");
    await old.command("SET", "locked:lock", "token");
    expect(await migrate().catch(codeOf)).toBe("jobs_active");
    await old.command("DEL", "locked:lock");
    expect(await migrate()).toMatchObject({
      queues: [{ jobs: { waiting: 5 } }],
      problems: [],
      notes: saying(
        "job crashed: its worker has stopped",
        "job locked: its worker",
        "job requeued: it gets priority 0",
      ),
    });
    expect(await listed("waiting")).toBe("crashed locked held requeued plain");
  });

  it("are read in order across pages", async () => {
    const { old, from } = await virtualSides();
    const ids = Array.from({ length: 251 }, (_, at) => `j${at}`);
    await old.command("LPUSH", "wait", ...ids);
    await old.command("ZADD", "failed", ...ids.flatMap((id, at) => [at, id]));
    const source = new SourceQueue(from, "bull:main");
    for (const pages of [source.list("wait"), source.sorted("failed")]) {
      const read = [];
      for await (const page of pages) read.push(page.map(([id]) => id));
      expect(read).toEqual([ids.slice(0, 250), ["j250"]]);
    }
  });

  it("keep a child whose queue is gone, and start the parent when its open child completes", async () => {
    const { old, migrate, app, listed, backend } = await virtualSides();
    await old.add("root", "waiting-children");
    await old.add("child", "wait", under("root"));
    await old.command("SADD", "root:dependencies", "bull:main:child");
    await old.set("root:processed", { "shop:gone:7": "1" });
    await migrate();
    await complete(await take(app.worker()), 2);
    expect(await backend.getProcessedChildrenValues("root")).toEqual({ "shop:gone:7": "1", "bull:main:child": "2" });
    expect(await listed("waiting")).toBe("root");
  });
});

describe("settings", () => {
  it.each([
    ["concurrency", 1, true],
    ["concurrency", 0, false],
    ["max", 2 ** 20, true],
    ["max", 2 ** 20 + 1, false],
    ["duration", 2 ** 31, true],
    ["duration", 2 ** 31 + 1, false],
  ])("with %s %i are copied (%s), or else reported, and the queue stays paused", async (name, value, isCopied) => {
    const { old, migrate, backend, queue } = await virtualSides();
    await Promise.all([old.add("a"), old.set("meta", { [name]: value })]);
    const problems = isCopied ? [] : saying(`setting ${name}: "${value}" is not between`);
    expect(await migrate()).toMatchObject({ queues: [{ isPaused: !isCopied }], problems });
    expect([await backend.getQueueMetaField(name), await queue.isPaused()]).toEqual([
      isCopied ? `${value}` : null,
      !isCopied,
    ]);
  });

  it("include the pause, the ID counter, the rate window and the metrics, but no events", async () => {
    const { old, migrate, queue, stored } = await virtualSides();
    await Promise.all([old.add("a"), old.set("meta", { paused: 1 }), old.command("SET", "id", 41)]);
    await old.command("SET", "limiter", 3, "PX", 700);
    await Promise.all([
      old.set("metrics:failed", { count: 9, prevTS: 8, prevCount: 7 }),
      old.command("RPUSH", "metrics:failed:data", 4, 3),
    ]);
    await migrate();
    expect([await queue.isPaused(), await queue.getRateLimitTtl(3), await stored("EXISTS", "stream:changes")]).toEqual([
      true,
      700,
      0,
    ]);
    expect(await queue.getMetrics("failed")).toEqual({
      meta: { count: 9, prevTS: 8, prevCount: 7 },
      data: [4, 3],
      count: 2,
    });
    expect((await queue.add("b", {})).id).toBe("42");
  });
});

it("deduplication keys keep their lifetime or their job, and are dropped without either", async () => {
  const { old, migrate, queue, app, clock } = await virtualSides();
  await old.add("a");
  await Promise.all([old.command("SET", "de:held", "a"), old.command("SET", "de:orphan", "gone")]);
  await Promise.all([old.command("SET", "de:timed", "gone", "PX", 500), old.set("dn:last", { name: "n" })]);
  await old.command("SET", "other:de:x", "a");
  expect(await migrate()).toMatchObject({
    outcome: "migrated",
    problems: saying("deduplication last: keepLastIfActive"),
    notes: saying("deduplication orphan: it is dropped"),
  });
  const holders = () => Promise.all(["held", "orphan", "timed"].map((id) => queue.getDeduplicationJobId(id)));
  clock.shift(500);
  expect(await holders()).toEqual(["a", null, "gone"]);
  clock.shift(1);
  await complete(await take(app.worker()));
  expect(await holders()).toEqual([null, null, null]);
});

describe("repeatable jobs of BullMQ 5", () => {
  const NEXT = NOW + HOUR;

  it.each(["delayed", "wait"])("with a key of colons and a %s run get a scheduler's ID and fields", async (state) => {
    const { old, migrate, backend } = await virtualSides();
    const key = "report::::0 3 * * *";
    const repeat = { cron: "0 3 * * *", count: 4, limit: 9, startDate: "2020-01-01", endDate: "2090-01-01" };
    await old.command("ZADD", "repeat", NEXT, key);
    await old.add(`repeat:stranger:${NEXT}`, state, { rjk: "other" }, NEXT);
    await old.add(`repeat:abc:${NEXT}`, state, { name: "report", rjk: key, opts: JSON.stringify({ repeat }) }, NEXT);
    const jobId = `repeat:${key}:${NEXT}`;
    expect(await migrate()).toMatchObject({
      queues: [{ schedulers: 1 }],
      problems: [],
      notes: saying(
        `job repeat:abc:${NEXT}: it gets the ID ${jobId}`,
        'the repeatable job "report" becomes a scheduler',
      ),
    });
    const dates = { startDate: `${Date.UTC(2020, 0)}`, endDate: `${Date.UTC(2090, 0)}` };
    expect(await backend.getJobSchedulerData(key)).toEqual({
      name: "report",
      pattern: "0 3 * * *",
      ic: "4",
      limit: "9",
      ...dates,
    });
    expect(await backend.getJobData(jobId)).toMatchObject({ opts: { jobId, repeat: { pattern: "0 3 * * *" } } });
  });

  it.each([
    [{ pattern: "* * * * *" }, { repeat: { utc: true } }, 1, ["BullMQ 6 ignores its utc option"]],
    [{ every: 5 }, { repeat: { utc: true } }, 1, []],
    [{ every: 5 }, {}, 0, ['the repeatable job {"name":"n","every":"5"} has no next run']],
    [{ every: 5, data: "{" }, { repeat: {} }, 0, ["scheduler r: its data field is not valid JSON"]],
  ])(
    "with %j and a run with %j become %i schedulers, with the problems %j",
    async (fields, opts, schedulers, parts) => {
      const { old, migrate, queue } = await virtualSides();
      await Promise.all([old.command("ZADD", "repeat", NEXT, "r"), old.set("repeat:r", { name: "n", ...fields })]);
      await old.add(`repeat:r:${NEXT}`, "delayed", { opts: JSON.stringify(opts) }, NEXT);
      expect(await migrate()).toMatchObject({ outcome: "migrated", problems: saying(...parts) });
      expect(await queue.getJobSchedulersCount()).toBe(schedulers);
    },
  );
});

describe("a source that changes during the copy", () => {
  it.each<[string, (old: Sides["old"]) => Promise<unknown>, string[]]>([
    [
      "a new job",
      (old) => old.add("c"),
      ["job c: it is missing", "count pending: the source has 3 and the target has 2", "setting serial"],
    ],
    ["a removed job", (old) => old.remove("b"), ["count pending: the source has 1 and the target has 2"]],
    ["new data", (old) => old.set("a", { data: "1" }), ["job a: its data field differs"]],
    ["a log line", (old) => old.command("RPUSH", "a:logs", "x"), ["job a: its logs differ"]],
    ["a new child", (old) => old.command("SADD", "a:dependencies", "x"), ["job a: its number of children differs"]],
    [
      "a new order",
      (old) => old.command("RPOPLPUSH", "wait", "bull:main:wait"),
      ["job b: its state or position", "job a: its state or position"],
    ],
    [
      "a new due time",
      (old) => old.command("ZADD", "delayed", 4096, `repeat:s:${NOW}`),
      ["its due or finish time differs"],
    ],
    ["a changed scheduler", (old) => old.set("repeat:s", { ic: 2 }), ["scheduler s: it differs"]],
    ["a new limit", (old) => old.set("meta", { max: 2 }), ["setting max: the source has 2 and the target has null"]],
    ["a new deduplication key", (old) => old.command("SET", "de:new", "a"), ["deduplication new: it differs"]],
    ["a new throttle", (old) => old.command("SET", "de:new", "gone", "PX", 9), ["deduplication new: it differs"]],
    ["another holder of a key", (old) => old.command("SET", "de:d", "b"), ["deduplication d: it differs"]],
  ])("with %s is reported, and the target stays paused", async (_title, change, parts) => {
    const { old, migrate, queue } = await virtualSides();
    await Promise.all([old.add("a"), old.add("b"), old.schedule(NOW), old.command("SET", "de:d", "a")]);
    // A page without jobs ends the copy.
    const result = await migrate({
      onProgress: (phase, jobs) => void (phase === "copying" && jobs === 0 && change(old)),
    });
    expect(result).toMatchObject({ outcome: "different", problems: saying(...parts) });
    expect(await queue.isPaused()).toBe(true);
  });

  it("with a worker that has started a job is rejected", async () => {
    const { old, migrate, queue } = await virtualSides();
    await old.add("a", "active");
    const onProgress = (phase: string) => void (phase === "comparing" && old.command("SET", "a:lock", "token"));
    expect([await migrate({ onProgress }).catch(codeOf), await queue.isPaused()]).toEqual(["jobs_active", true]);
  });
});

describe("a rerun", () => {
  it.each(["copying", "comparing"] as const)("after an interruption while %s adds nothing twice", async (phase) => {
    const { old, migrate, queue, listed, engine } = await virtualSides();
    await Promise.all([old.add("a", "wait", under("root")), old.add("root", "waiting-children")]);
    await Promise.all([old.command("SADD", "root:dependencies", "bull:main:a"), old.command("RPUSH", "a:logs", "x")]);
    await expect(migrate(stopAt(phase))).rejects.toThrow("interrupted");
    expect(await queue.isPaused()).toBe(true);
    expect(await migrate()).toMatchObject({ outcome: "migrated", problems: [], notes: [] });
    expect([await listed("waiting"), await queue.getJobLogs("a"), await queue.isPaused()]).toEqual([
      "a",
      { logs: ["x"], count: 1 },
      false,
    ]);
    expect(await engine.command(["EXISTS", "{emq}:copying:main"])).toBe(0);
  });

  it("starts again if the old version has changed the queue, and keeps nothing of the first copy", async () => {
    const { old, migrate, queue, listed } = await virtualSides();
    await Promise.all([old.add("a"), old.add("b"), old.schedule(NOW), old.command("SET", "de:d", "a", "PX", 9)]);
    await old.set("meta", { concurrency: 2 });
    await expect(migrate(stopAt("comparing"))).rejects.toThrow("interrupted");
    await Promise.all([old.remove("a"), old.add("c"), old.remove(`repeat:s:${NOW}`), old.command("DEL", "repeat")]);
    await Promise.all([old.command("DEL", "de:d"), old.command("HDEL", "meta", "concurrency")]);
    expect(await migrate()).toMatchObject({
      outcome: "migrated",
      problems: [],
      notes: saying("count jobs: the queue has changed"),
    });
    const left = [queue.getJobScheduler("s"), queue.getDeduplicationJobId("d"), queue.getGlobalConcurrency()];
    expect([await listed("waiting"), ...(await Promise.all(left))]).toEqual(["b c", undefined, null, null]);
  });

  it.each<[string, (sides: Sides) => Promise<unknown>, string]>([
    ["was resumed", ({ queue }) => queue.resume(), "was resumed during the migration"],
    ["is being rolled back", ({ rollBack }) => rollBack(stopAt("checking")).catch(() => 0), "has not finished"],
    [
      "has a new job, as has the source",
      ({ add, old }) => Promise.all([add("mine"), old.add("b")]),
      "has changed since",
    ],
  ])("is rejected if the unfinished target %s", async (_title, change, text) => {
    const sides = await virtualSides();
    await sides.old.add("a");
    await expect(sides.migrate(stopAt("comparing"))).rejects.toThrow("interrupted");
    await change(sides);
    await expect(sides.migrate()).rejects.toMatchObject({
      code: "queue_changed",
      message: expect.stringContaining(text),
    });
  });

  it("after a migration is rejected if only a scheduler has changed", async () => {
    const { old, migrate } = await virtualSides();
    await old.schedule(NOW);
    await migrate();
    await old.set("repeat:s", { ic: 2 });
    expect(await migrate().catch(codeOf)).toBe("queue_changed");
  });
});

describe("at startup", () => {
  async function setup() {
    const sides = await virtualSides();
    const { from, clock, run } = sides;
    const start = (selection: Selection = { names: [] }) =>
      run(async (session, observer) => {
        const surveys = await migrateAtStartup({ ...observer, from, session, selection, deadline: clock.now() + 1000 });
        return { copied: surveys.map(({ source }) => source.name), endedMs: clock.now() - NOW };
      }).catch((error: unknown) => ({ code: codeOf(error), endedMs: clock.now() - NOW }));
    async function finish<Result>(work: Promise<Result>): Promise<Result> {
      let isDone = false;
      void work.then(() => {
        isDone = true;
      });
      await clock.advanceUntil(clock.now() + 5000, () => isDone);
      return await work;
    }
    return { ...sides, start, finish, startAlone: (selection?: Selection) => finish(start(selection)) };
  }

  /** Stops a migration just before it hands its verified queues to the workers. */
  async function verifyOnly({ engine, migrate }: Sides): Promise<void> {
    const recover = failCalls(engine, "command", {
      error: new Error("killed"),
      only: ([, key]) => key === "{emq}:migrated:main",
    });
    await expect(migrate()).rejects.toThrow("killed");
    recover();
  }

  it("one of two processes copies, and an obliterated queue is not copied again", async () => {
    const { old, start, finish, startAlone, queue } = await setup();
    await old.add("a");
    expect(await finish(Promise.all([start(), start()]))).toMatchObject([{ copied: ["bull:main"] }, { copied: [] }]);
    await queue.obliterate();
    expect([await startAlone(), await queue.count()]).toMatchObject([{ copied: [], problems: [] }, 0]);
  });

  it.each([
    [600, { copied: ["bull:main"], endedMs: 1000 }],
    [1001, { code: "jobs_active", endedMs: 1000 }],
  ])("a lock that lasts %i ms gives %j", async (lockMs, expected) => {
    const { old, startAlone } = await setup();
    await Promise.all([old.add("a", "active"), old.command("SET", "a:lock", "token", "PX", lockMs)]);
    expect(await startAlone()).toMatchObject(expected);
  });

  it.each([
    ["wait", true, { code: "queue_not_empty" }],
    ["wait", false, { code: "queue_not_empty" }],
    ["completed", true, { copied: [], problems: [] }],
  ])("a queue in use with an old job in %s (own jobs left: %s) gives %j", async (state, hasJobs, expected) => {
    const { old, add, queue, startAlone } = await setup();
    await old.add("a", state);
    await add(hasJobs ? "x" : "x y");
    if (!hasJobs) await queue.drain();
    expect(await startAlone()).toMatchObject(expected);
  });

  it.each([
    ["added", "1000000003"],
    ["finished", "2"],
  ])("a job that the old version has %s since is a problem, and the next ID is %s", async (change, nextId) => {
    const { old, migrate, queue, engine, startAlone } = await setup();
    await old.add("a");
    await migrate();
    // Earlier releases wrote no record, so the first startup adds it.
    await engine.command(["DEL", "{emq}:migrated:main"]);
    expect(await startAlone()).toMatchObject({ copied: [], problems: [] });
    await (change === "added" ? old.add("b") : old.complete("a"));
    expect(await startAlone()).toMatchObject({ copied: [], problems: saying("it was used on BullMQ") });
    expect((await queue.add("c", {})).id).toBe(nextId);
  });

  it.each(["a startup", "the command"])("%s resumes a verified queue without copying it again", async (how) => {
    const sides = await setup();
    const { old, queue } = sides;
    await old.add("a");
    await verifyOnly(sides);
    await queue.remove("a");
    if (how === "a startup") expect(await sides.startAlone()).toMatchObject({ copied: [], endedMs: 0 });
    else expect(await sides.migrate()).toMatchObject({ outcome: "migrated" });
    expect([await queue.count(), await queue.isPaused(), (await sides.migrate()).outcome]).toEqual([
      0,
      false,
      "already-migrated",
    ]);
  });

  it("an unfinished copy is continued, and an unfinished rollback is rejected", async () => {
    const { old, migrate, rollBack, startAlone, listed } = await setup();
    await Promise.all([old.add("a"), old.add("b", "delayed")]);
    await expect(migrate(stopAt("copying"))).rejects.toThrow("interrupted");
    expect([await startAlone(), await listed("delayed")]).toMatchObject([{ copied: ["bull:main"] }, "b"]);
    await expect(rollBack(stopAt("checking"))).rejects.toThrow("interrupted");
    expect(await startAlone()).toMatchObject({ code: "queue_changed" });
  });

  it("a copy that differs is rejected", async () => {
    const { old, engine, startAlone } = await setup();
    await old.add("a");
    const command = engine.command.bind(engine);
    engine.command = (parts) => {
      if (parts[1] === "emq:{main}:stream:changes") void old.add("late");
      return command(parts);
    };
    expect(await startAlone()).toMatchObject({ code: "queue_changed" });
  });

  const LEFT = {
    bull: "legacy: setting library: the queue is not copied (unfinished jobs: 1, schedulers: 0), because it belongs",
    idle: "idle:done: setting prefix: the queue is not copied (no unfinished jobs)",
    shop: "shop:mail: setting prefix",
  };

  it.each([
    [{ names: [] }, [], [LEFT.bull, LEFT.shop], [LEFT.idle]],
    [
      { names: ["none"] },
      [],
      [],
      [
        LEFT.bull,
        LEFT.idle,
        `${LEFT.shop}: the queue is not copied (unfinished jobs: 1, schedulers: 0), because it was not selected`,
      ],
    ],
    [{ prefixes: ["bull"], names: [] }, [], [LEFT.bull], [LEFT.idle, LEFT.shop]],
    [{ prefixes: "all" as const, names: [] }, ["idle:done", "shop:mail"], [LEFT.bull], []],
  ])("the selection %j copies %j, and names the queues that it leaves", async (selection, copied, problems, notes) => {
    const { oldQueue, from, startAlone } = await setup();
    const [legacy, shop] = [oldQueue("bull:legacy"), oldQueue("shop:mail")];
    await Promise.all([legacy.add("a"), legacy.command("DEL", "meta"), oldQueue("idle:done").add("a", "completed")]);
    await Promise.all([shop.add("a"), shop.command("HDEL", "meta", "opts.maxLenEvents")]);
    const foreign = [
      "SET a:text:meta x",
      "HSET a:hash:meta x 1",
      "SET a:user:id 7",
      "SET a:b:id x",
      "LPUSH a:b:wait 1",
    ];
    for (const line of foreign) await from.command(line.split(" "));
    expect(await startAlone(selection)).toMatchObject({
      copied,
      problems: saying(...problems),
      notes: saying(...notes),
    });
  });

  it("a queue of another prefix is not named once it was copied", async () => {
    const { oldQueue, migrate, startAlone } = await setup();
    await oldQueue("shop:mail").add("a");
    await migrate({ names: ["shop:mail"] });
    expect(await startAlone()).toMatchObject({ copied: [], problems: [], notes: [] });
  });
});

describe("a selection", () => {
  const QUEUES = ["shop:mail", "bull:mail", "bull:email", "bull:a:mail", "bully:x"];

  it.each<[Selection, string[]]>([
    [{ names: [] }, ["bull:email", "bull:mail"]],
    [{ names: ["a:mail", "shop:mail"] }, ["bull:a:mail", "shop:mail"]],
    [{ names: ["mail"], prefixes: ["shop", "bull:a"] }, ["bull:a:mail", "shop:mail"]],
    [{ names: ["mail", "x"], prefixes: "all" }, ["bull:a:mail", "bull:mail", "bully:x", "shop:mail"]],
  ])("%j takes %j", (selection, expected) => {
    expect(selectQueues(QUEUES, selection)).toEqual(expected);
  });

  const many = (count: number) => Array.from({ length: count }, (_, at) => `a:${at + 10}`).reverse();

  it.each<[Parameters<typeof assertFound>[0], Selection, RegExp]>([
    [{ bullmq: [] }, { names: [], prefixes: "all" }, /^Found no BullMQ queue with any prefix\. .* in --from\.$/],
    [{ bullmq: QUEUES }, { names: ["mail", "x", "y"] }, /^Found no BullMQ queue "x", "y" with the prefix "bull"\./],
    [{ bullmq: ["shop:a"] }, { names: ["a", "b"], prefixes: ["shop"] }, /queue "b" with the prefix "shop"/],
    [{ bullmq: [], bull: ["bull:a"] }, { names: [] }, /--from\. These queues belong to Bull, .*: "bull:a"\.$/],
    [{ bullmq: many(20) }, { names: [] }, /"a:28", "a:29"\.$/],
    [{ bullmq: many(21) }, { names: [] }, /"a:28", "a:29" and 1 more\.$/],
  ])("that misses a queue says what exists (%#)", (found, selection, message) => {
    expect(() => assertFound(found, selection, "--from")).toThrow(message);
  });
});

describe("an old worker", () => {
  const client = (name: string, command = "bzpopmin", db = 0) =>
    `id=1 name=${name} age=1 db=${db} sub=0 cmd=${command}`;
  const [NAMED, UNNAMED] = [/Stop the old version first\.$/, /wait for its stalledInterval/];

  it.each([
    ["a named worker", client("bull:bWFpbg==:w:a"), {}, NAMED],
    ["a worker of another queue", client("bull:b3RoZXI="), { canWait: true }, undefined],
    ["a worker in another database", client("bull:bWFpbg==", "bzpopmin", 1), {}, undefined],
    ["an unnamed worker", `${client("")}\n${client("", "get")}`, {}, UNNAMED],
    ["an unnamed worker but no stalled check", client(""), { hasCheck: false }, undefined],
    ["another unnamed client", client("", "get"), {}, undefined],
    ["no client on a cluster", "", { isCluster: true, canWait: true }, UNNAMED],
    ["no client on a cluster, and no time to wait", "", { isCluster: true }, undefined],
    ["a forbidden client list", new EchoMQError("permission", "NOPERM"), { canWait: true }, UNNAMED],
    ["a client list that times out", new EchoMQError("timeout", "silent"), {}, /silent/],
  ])("is looked for with %s", async (_title, list, options, message) => {
    const { isCluster = false, canWait = false, hasCheck = true } = options as Record<string, boolean>;
    const { old, from } = await virtualSides();
    if (hasCheck) await old.command("SET", "stalled-check", 1);
    const send = vi.fn().mockResolvedValueOnce(client("", "client|info"));
    if (list instanceof Error) send.mockRejectedValueOnce(list);
    else send.mockResolvedValueOnce(list);
    const server = { isCluster, primaries: async () => [send] } as unknown as Engine;
    const checking = assertNoWorkers(server, [new SourceQueue(from, "bull:main")], { canWait });
    expect(await checking.catch((error: Error) => error.message)).toEqual(message && expect.stringMatching(message));
  });
});
